package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a member acknowledges an append: never before its promise is on disk. */
final class ReplicatedLogFollowerTest {

  private static final GroupMemberId MASTER = new GroupMemberId("a");
  private static final GroupMemberId SELF = new GroupMemberId("b");
  private static final long EPOCH = 3;

  private final List<Long> tickets = new ArrayList<>();
  private final List<LogReplicationMessage> sent = new ArrayList<>();
  private final ReplicatedLogState state = state(0);
  private final ReplicatedLogFollower follower = new ReplicatedLogFollower(state);

  private static ReplicatedLogState state(long promised) {
    var logSummary = new LogEpochIndex(LogPosition.START, VoterConfiguration.of(MASTER, SELF));
    return new ReplicatedLogState(
        SELF, new LogReplicationSettings(100, 64), logSummary, promised, 0);
  }

  private void executeEffects(ReplicatedLogState of) {
    for (ReplicatedLogAction effect : of.takeEffects()) {
      switch (effect) {
        case ReplicatedLogAction.PersistPromise promise -> tickets.add(promise.ticket());
        case ReplicatedLogAction.PersistEntries entries -> tickets.add(entries.ticket());
        case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) -> {
          assertThat(to).isEqualTo(MASTER);
          sent.add(message);
        }
        default -> {}
      }
    }
  }

  /** Completes the oldest write. */
  private void persist() {
    long ticket = tickets.removeFirst();
    state.persisted(ticket);
    follower.onPersisted(ticket);
    executeEffects(state);
  }

  private void append(ReplicatedLogEntry... entries) {
    follower.onAppend(
        MASTER, new LogReplicationMessage.Append(EPOCH, LogPosition.START, List.of(entries), 0));
    executeEffects(state);
  }

  private static ReplicatedLogEntry entry(long index) {
    return new ReplicatedLogEntry(EPOCH, index, new ReplicatedLogEntry.Barrier());
  }

  @Test
  void anAppendWithoutEntriesIsAcknowledgedWithThePromise() {
    append();
    append();

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogReplicationMessage.Appended(EPOCH, 0, 0, true));
  }

  @Test
  void entriesAreAcknowledgedOnceDurable() {
    append(entry(1), entry(2));

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogReplicationMessage.Appended(EPOCH, 0, 0, true));
    persist();
    assertThat(sent.getLast()).isEqualTo(new LogReplicationMessage.Appended(EPOCH, 2, 0, true));
  }

  @Test
  void replyWaitsUntilPromiseIsDurable() {
    assertThat(follower.onPrepare(MASTER, EPOCH)).isTrue();
    assertThat(follower.onPrepare(MASTER, EPOCH)).isFalse();
    executeEffects(state);
    append();

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogReplicationMessage.Appended(EPOCH, 0, 0, true));
  }

  /** Receives entries 1 and 2 of the current epoch after it has trimmed those of another one. */
  private void appendOverTrimmedEntries(long trimmedEpoch, long committed) {
    var logSummary =
        new LogEpochIndex(new LogPosition(trimmedEpoch, 2), VoterConfiguration.of(MASTER, SELF));
    var trimmed =
        new ReplicatedLogState(SELF, new LogReplicationSettings(100, 64), logSummary, EPOCH, 2);
    List<ReplicatedLogEntry> entries = List.of(entry(1), entry(2));

    new ReplicatedLogFollower(trimmed)
        .onAppend(
            MASTER, new LogReplicationMessage.Append(EPOCH, LogPosition.START, entries, committed));
    executeEffects(trimmed);
  }

  @Test
  void acknowledgesEntriesThatItHasTrimmed() {
    appendOverTrimmedEntries(EPOCH, 0);

    assertThat(sent).containsExactly(new LogReplicationMessage.Appended(EPOCH, 2, 2, true));
  }

  @Test
  void ignoresOtherEntriesInThePlaceOfTrimmedOnes() {
    appendOverTrimmedEntries(EPOCH - 1, 0);

    assertThat(sent).isEmpty();
  }

  @Test
  void failsIfTheMasterHasCommittedOtherEntriesThanTheTrimmedOnes() {
    assertThatIllegalStateException().isThrownBy(() -> appendOverTrimmedEntries(EPOCH - 1, 2));
  }

  @Test
  void loadedPromiseCountsAsDurable() {
    ReplicatedLogState old = state(EPOCH);

    new ReplicatedLogFollower(old)
        .onAppend(MASTER, new LogReplicationMessage.Append(EPOCH, LogPosition.START, List.of(), 0));
    executeEffects(old);

    assertThat(sent).containsExactly(new LogReplicationMessage.Appended(EPOCH, 0, 0, true));
  }
}
