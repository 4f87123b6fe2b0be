package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class LogEpochIndexTest {

  private static final VoterConfiguration FIRST = VoterConfiguration.of(new GroupMemberId("a"));
  private static final VoterConfiguration SECOND =
      VoterConfiguration.of(new GroupMemberId("a"), new GroupMemberId("b"));

  private final LogEpochIndex logSummary = new LogEpochIndex(LogPosition.START, FIRST);

  private void append(long... epochs) {
    for (long epoch : epochs) {
      logSummary.append(
          new ReplicatedLogEntry(
              epoch, logSummary.lastIndex() + 1, new ReplicatedLogEntry.Barrier()));
    }
  }

  @Test
  void epochsSurviveTruncationAndCompaction() {
    append(1, 1, 3, 3, 3, 7);

    assertThat(logSummary.last()).isEqualTo(new LogPosition(7, 6));
    assertThat(logSummary.epochAt(2)).isEqualTo(1);
    assertThat(logSummary.firstOfEpochAt(5)).isEqualTo(3);

    logSummary.truncate(5);
    assertThat(logSummary.last()).isEqualTo(new LogPosition(3, 4));
    append(9);
    logSummary.compact(3);

    assertThat(logSummary.base()).isEqualTo(new LogPosition(3, 3));
    assertThat(logSummary.contains(new LogPosition(3, 3))).isTrue();
    assertThat(logSummary.contains(new LogPosition(1, 2))).isFalse();
    assertThat(logSummary.epochAt(4)).isEqualTo(3);
    assertThat(logSummary.last()).isEqualTo(new LogPosition(9, 5));
    assertThatThrownBy(() -> logSummary.epochAt(2)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void appendsAfterFullCompaction() {
    append(1, 2);
    logSummary.compact(2);
    append(2, 4);

    assertThat(logSummary.epochAt(3)).isEqualTo(2);
    assertThat(logSummary.last()).isEqualTo(new LogPosition(4, 4));
  }

  @Test
  void membershipAppliesFromItsEntryUntilTruncated() {
    append(1);
    logSummary.append(new ReplicatedLogEntry(1, 2, new ReplicatedLogEntry.Members(SECOND)));
    append(1);

    assertThat(logSummary.membership()).isEqualTo(SECOND);
    assertThat(logSummary.membershipAt(1)).isEqualTo(FIRST);

    logSummary.compact(1);
    logSummary.truncate(2);
    assertThat(logSummary.membership()).isEqualTo(FIRST);
  }

  @Test
  void gapsAndOlderEpochsAreRefused() {
    append(5);

    assertThatThrownBy(() -> append(4))
        .hasMessageContaining("epoch 4 cannot follow one of epoch 5");
    assertThatThrownBy(
            () -> logSummary.append(new ReplicatedLogEntry(5, 3, new ReplicatedLogEntry.Barrier())))
        .hasMessageContaining("entry 3 does not directly follow entry 1");
    assertThatThrownBy(() -> logSummary.truncate(0)).isInstanceOf(IllegalArgumentException.class);
  }
}
