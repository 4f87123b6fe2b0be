package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RecoveryThrottleTest {
  private static final long MIB = 1 << 20;
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1000 * MILLI;

  private final AtomicLong uses = new AtomicLong();

  private RecoveryThrottle pace(long mibPerSecond, int share) {
    return new RecoveryThrottle(mibPerSecond * MIB, share, uses::get, 0);
  }

  @Test
  void doesNotPauseOnAnIdleDisk() {
    RecoveryThrottle pace = pace(1024, 25);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(RecoveryThrottle.IDLE_BURST_BYTES);
    assertThat(pace.pauseAfter(64 * MIB, SECOND, SECOND + 200 * MILLI)).isZero();
  }

  @Test
  void yieldsToClientsWhileTheyAreActive() {
    RecoveryThrottle pace = pace(1024, 25);
    uses.set(100);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(RecoveryThrottle.MIN_BURST_BYTES);
    assertThat(pace.pauseAfter(2 * MIB, SECOND, SECOND + 10 * MILLI)).hasMillis(30);
    assertThat(pace.burstBytes(2 * SECOND)).isEqualTo(RecoveryThrottle.IDLE_BURST_BYTES);
  }

  @Test
  void fullShareDisablesPauses() {
    RecoveryThrottle pace = pace(1024, 100);
    uses.set(100);

    assertThat(pace.burstBytes(SECOND)).isEqualTo(RecoveryThrottle.IDLE_BURST_BYTES);
    assertThat(pace.pauseAfter(MIB, SECOND, SECOND + 10 * MILLI)).isZero();
  }

  @Test
  void pauseExcludesWaitsForUnreachableMembers() {
    uses.set(1000);

    assertThat(pace(1024, 25).pauseAfter(MIB, 0, 30 * SECOND)).hasSeconds(3);
  }

  @Test
  void allSetsShareTheRateLimit() {
    RecoveryThrottle pace = pace(4, 25);
    assertThat(pace.burstBytes(0)).isEqualTo(MIB);

    Duration first = pace.pauseAfter(MIB, 0, 50 * MILLI);
    Duration second = pace.pauseAfter(MIB, 0, 50 * MILLI);

    assertThat(first).hasMillis(200);
    assertThat(second).hasMillis(450);
  }

  @Test
  void accumulatesNoCreditWhileIdle() {
    assertThat(pace(4, 25).pauseAfter(MIB, 60 * SECOND, 60 * SECOND)).hasMillis(250);
  }

  @Test
  void codingYieldsToRequestsButNotToItsOwnCommits() {
    AtomicLong served = new AtomicLong();
    RecoveryThrottle pace = new RecoveryThrottle(1024 * MIB, 25, uses::get, served::get, 0);

    uses.set(100);
    assertThat(pace.pauseAfterCoding(2 * MIB, SECOND, SECOND + 10 * MILLI)).isZero();

    served.set(100);
    assertThat(pace.pauseAfterCoding(2 * MIB, 3 * SECOND, 3 * SECOND + 10 * MILLI)).hasMillis(30);
    assertThat(pace.pauseAfterUrgentCoding(MIB, 3 * SECOND, 3 * SECOND + 50 * MILLI)).isZero();
  }

  @Test
  void burstsUnderLoadLastAFifthOfASecond() {
    RecoveryThrottle pace = pace(1024, 25);
    uses.set(100);

    assertThat(pace.pauseAfter(2 * MIB, SECOND, SECOND + 20 * MILLI)).hasMillis(60);

    assertThat(pace.burstBytes(SECOND + 80 * MILLI)).isEqualTo(20 * MIB);
  }

  @Test
  void lightLoadCostsLittleTime() {
    uses.set(8);

    assertThat(pace(1024, 25).pauseAfter(MIB, 800 * MILLI, SECOND).toMillis()).isEqualTo(46);
  }

  @Test
  void allSetsShareTheTime() {
    RecoveryThrottle pace = pace(1024, 25);
    uses.set(100);

    assertThat(pace.pauseAfter(MIB, SECOND, SECOND + 100 * MILLI)).hasMillis(300);
    assertThat(pace.pauseAfter(MIB, SECOND, SECOND + 100 * MILLI)).hasMillis(700);
  }
}
