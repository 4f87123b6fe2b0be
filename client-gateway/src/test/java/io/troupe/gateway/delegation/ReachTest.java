package io.troupe.gateway.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ReachTest {
  private final Reach reach = new Reach();

  private int after(int deferred) {
    for (int i = 0; i < deferred; i++) {
      reach.deferred();
    }
    return reach.next();
  }

  @Test
  void shrinksWhileClaimsServeOneChangeEachAndIsBackAtOnceWhenAllIsUsed() {
    assertThat(IntStream.range(0, 9).map(i -> after(1)).toArray())
        .containsExactly(1024, 512, 256, 128, 64, 32, 16, 8, 8);

    assertThat(after(after(after(8)))).isEqualTo(1024);
  }
}
