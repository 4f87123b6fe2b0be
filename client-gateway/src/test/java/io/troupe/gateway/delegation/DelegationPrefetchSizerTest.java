package io.troupe.gateway.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DelegationPrefetchSizerTest {
  private final DelegationPrefetchSizer sizer = new DelegationPrefetchSizer();

  private int after(int deferred) {
    for (int i = 0; i < deferred; i++) {
      sizer.onChangeBuffered();
    }
    return sizer.next();
  }

  @Test
  void shrinksWhenUnusedAndRecoversQuicklyWhenFullyUsed() {
    assertThat(IntStream.range(0, 9).map(i -> after(1)).toArray())
        .containsExactly(1024, 512, 256, 128, 64, 32, 16, 8, 8);

    assertThat(after(after(after(8)))).isEqualTo(1024);
  }
}
