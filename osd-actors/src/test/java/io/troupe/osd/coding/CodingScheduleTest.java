package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CodingScheduleTest {
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();

  /** A segment has 160 blocks, so an idle one is sealed from 10 blocks on. */
  private final CodingSchedule schedule =
      new CodingSchedule(Duration.ofMinutes(1), 160L * Stripe.BLOCK);

  private int codableBelow(int openSegment, int blocks, long nowMillis) {
    return schedule.codableBelow(((long) openSegment << Integer.SIZE) + blocks, nowMillis);
  }

  @Test
  void codesAFullSegmentOnlyAfterTheDelay() {
    assertThat(codableBelow(3, 20, 0)).isZero();
    assertThat(codableBelow(5, 20, MINUTE - 1)).isZero();
    assertThat(codableBelow(6, 20, MINUTE)).isEqualTo(3);
    assertThat(codableBelow(6, 21, 2 * MINUTE)).isEqualTo(6);
  }

  @Test
  void includesTheOpenSegmentIfItIsIdleAndOfSomeSize() {
    assertThat(codableBelow(3, 9, 0)).isZero();
    assertThat(codableBelow(3, 9, MINUTE)).isEqualTo(3);
    assertThat(codableBelow(3, 10, 2 * MINUTE)).isEqualTo(3);
    assertThat(codableBelow(3, 10, 3 * MINUTE)).isEqualTo(4);
  }

  @Test
  void aRequestTakesEffectAtOnceAndIsNotWithdrawn() {
    schedule.request(4);
    schedule.request(0);

    assertThat(codableBelow(3, 1, 0)).isEqualTo(4);
  }

  @Test
  void continuesAfterTheClockIsSetBack() {
    assertThat(codableBelow(3, 1, 100 * MINUTE)).isZero();
    assertThat(codableBelow(4, 1, 0)).isEqualTo(3);
    assertThat(codableBelow(4, 2, MINUTE)).isEqualTo(4);
  }
}
