package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OsdDirtyDataLimitTest {
  private static final long WRITE = 8 << 10;
  private static final long BACKLOG = 8 << 20;
  private final OsdDirtyDataLimit limit = new OsdDirtyDataLimit(false);

  /** Fills the largest window, and then lets the OSD become slow. */
  @BeforeEach
  void slowDown() {
    limit.measured(BACKLOG, 1_000_000);
    while (!limit.waitIfFull(() -> {})) {
      limit.add(WRITE);
    }
    limit.measured(BACKLOG, Duration.ofSeconds(20).toNanos());
  }

  @Test
  void aWriterWaitsForTwoAcknowledgementsInsteadOfTheWholeBacklog() {
    int longestWait = 0;
    for (int i = 0, waited = 0; i < 500; i++) {
      limit.acknowledged(WRITE);
      longestWait = Math.max(longestWait, ++waited);
      if (!limit.takeWaiting(false).isEmpty()) {
        waited = 0;
        writeUntilFull();
      }
    }

    assertThat(longestWait).isEqualTo(2);
  }

  @Test
  void theBacklogShrinksToTheLimitUnderAWriterThatNeverPauses() {
    for (long acknowledged = 0; acknowledged < 2 * BACKLOG; acknowledged += WRITE) {
      limit.acknowledged(WRITE);
      writeUntilFull();
      assertThat(limit.usedBytes()).isLessThanOrEqualTo(BACKLOG);
    }

    assertThat(limit.usedBytes()).isLessThanOrEqualTo(BACKLOG / 50 + 2 * WRITE);
  }

  @Test
  void discardedWritesEarnNoCredit() {
    limit.release(BACKLOG / 2);

    assertThat(limit.takeWaiting(false)).isEmpty();
  }

  private void writeUntilFull() {
    while (!limit.waitIfFull(() -> {})) {
      limit.add(WRITE);
    }
  }

  @Test
  void aReplicaSetGetsHalfOfWhatItHasTakenInABurst() {
    OsdDirtyDataLimit set = new OsdDirtyDataLimit(true);
    set.measured(1 << 20, Duration.ofMillis(100).toNanos());

    set.add((2 << 20) - 1);
    assertThat(set.waitIfFull(() -> {})).isFalse();
    set.add(1);
    assertThat(set.waitIfFull(() -> {})).isTrue();
  }

  @Test
  void aNewOsdInheritsAtMostOneObjectAndNothingFromASlowOne() {
    OsdDirtyDataLimit next = new OsdDirtyDataLimit(true);
    next.startLike(limit);
    assertThat(next.admits(1 << 20)).isFalse();

    limit.measured(BACKLOG, 1_000_000);
    next.startLike(limit);

    assertThat(next.admits(1 << 20)).isTrue();
    assertThat(next.admits(2 << 20)).isFalse();
  }
}
