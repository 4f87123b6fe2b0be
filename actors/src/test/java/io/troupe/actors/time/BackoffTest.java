package io.troupe.actors.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  private static final Backoff FIRST = Backoff.ofMillis(2, 20);

  @Test
  void doublesUpToTheMaximum() {
    assertThat(Stream.iterate(FIRST, Backoff::next).limit(6).map(b -> b.delay().toMillis()))
        .containsExactly(2L, 4L, 8L, 16L, 20L, 20L);
  }

  @Test
  void skipsAnyNumberOfStepsWithoutOverflow() {
    assertThat(IntStream.of(0, 3, 4, 64, Integer.MAX_VALUE).mapToObj(FIRST::delayAfter))
        .map(delay -> delay.toMillis())
        .containsExactly(2L, 16L, 20L, 20L, 20L);
  }

  @Test
  void rejectsADelayOfZeroOrAboveTheMaximum() {
    assertThatIllegalArgumentException().isThrownBy(() -> Backoff.ofMillis(0, 20));
    assertThatIllegalArgumentException().isThrownBy(() -> Backoff.ofMillis(21, 20));
  }
}
