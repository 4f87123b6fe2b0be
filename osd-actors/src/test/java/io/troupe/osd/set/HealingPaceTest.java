package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class HealingPaceTest {
  private static final long MIB = 1 << 20;
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1000 * MILLI;

  private final AtomicLong uses = new AtomicLong();

  private HealingPace pace(long mibPerSecond, int share) {
    return new HealingPace(mibPerSecond * MIB, share, uses::get, 0);
  }

  @Test
  void restsNotWhileNobodyUsesTheDisk() {
    HealingPace pace = pace(1024, 25);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(HealingPace.BURST_AT_REST);
    assertThat(pace.restAfter(64 * MIB, SECOND, SECOND + 200 * MILLI)).isZero();
  }

  @Test
  void leavesClientsTheirShareAsLongAsTheyAreThere() {
    HealingPace pace = pace(1024, 25);
    uses.set(100);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(HealingPace.BURST_IN_USE);
    assertThat(pace.restAfter(2 * MIB, SECOND, SECOND + 10 * MILLI)).hasMillis(30);
    assertThat(pace.burstBytes(2 * SECOND)).isEqualTo(HealingPace.BURST_AT_REST);
  }

  @Test
  void takesAllTheTimeWhereItIsToldSo() {
    HealingPace pace = pace(1024, 100);
    uses.set(100);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(HealingPace.BURST_AT_REST);
    assertThat(pace.restAfter(MIB, SECOND, SECOND + 10 * MILLI)).isZero();
  }

  @Test
  void doesNotRestForTheTimeThatAMemberWasAway() {
    uses.set(1000);

    assertThat(pace(1024, 25).restAfter(MIB, 0, 30 * SECOND)).hasSeconds(3);
  }

  @Test
  void allSetsTogetherKeepToTheSpeed() {
    HealingPace pace = pace(4, 25);
    assertThat(pace.burstBytes(0)).isEqualTo(MIB);

    Duration first = pace.restAfter(MIB, 0, 50 * MILLI);
    Duration second = pace.restAfter(MIB, 0, 50 * MILLI);

    assertThat(first).hasMillis(200);
    assertThat(second).hasMillis(450);
  }

  @Test
  void savesNothingUpWhileThereIsNothingToHeal() {
    assertThat(pace(4, 25).restAfter(MIB, 60 * SECOND, 60 * SECOND)).hasMillis(250);
  }
}
