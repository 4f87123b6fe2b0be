package io.troupe.actors.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class DeadlineTest {
  @Test
  void expiresOnTimeWhereverTheClockStarts() {
    for (long start : new long[] {0, -5, Long.MIN_VALUE, Long.MAX_VALUE - 9}) {
      var clock = new AtomicLong(start);
      Deadline deadline = Deadline.after(Duration.ofNanos(10), clock::get);

      clock.addAndGet(9);
      assertThat(deadline.hasExpired()).isFalse();
      assertThat(deadline.remaining()).isEqualTo(Duration.ofNanos(1));

      clock.addAndGet(1);
      assertThat(deadline.hasExpired()).isTrue();

      clock.addAndGet(1);
      assertThat(deadline.remaining()).isZero();
    }
  }

  @Test
  void acceptsAnEmptyAndAnUnlimitedTimeout() {
    assertThat(Deadline.after(Duration.ZERO).hasExpired()).isTrue();
    assertThat(Deadline.after(ChronoUnit.FOREVER.getDuration()).hasExpired()).isFalse();
  }
}
