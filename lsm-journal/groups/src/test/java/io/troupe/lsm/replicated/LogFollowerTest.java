package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a member sends no reply in an epoch before its promise of that epoch is on disk. */
final class LogFollowerTest {

  private static final MemberId MASTER = new MemberId("a");
  private static final MemberId SELF = new MemberId("b");
  private static final long EPOCH = 3;

  private final List<Long> tickets = new ArrayList<>();
  private final List<LogMessage> sent = new ArrayList<>();
  private final ReplicatedLogState state = state(0);
  private final LogFollower follower = new LogFollower(state);

  private static ReplicatedLogState state(long promised) {
    var logSummary = new LogSummary(Position.START, Membership.of(MASTER, SELF));
    return new ReplicatedLogState(
        SELF, new LogReplicationSettings(100, 64), logSummary, promised, 0);
  }

  private void executeEffects(ReplicatedLogState of) {
    for (LogEffect effect : of.takeEffects()) {
      switch (effect) {
        case LogEffect.PersistPromise promise -> tickets.add(promise.ticket());
        case LogEffect.PersistEntries entries -> tickets.add(entries.ticket());
        case LogEffect.Send(MemberId to, LogMessage message) -> {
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

  private void append(LogEntry... entries) {
    follower.onAppend(MASTER, new LogMessage.Append(EPOCH, Position.START, List.of(entries), 0));
    executeEffects(state);
  }

  private static LogEntry entry(long index) {
    return new LogEntry(EPOCH, index, new LogEntry.Barrier());
  }

  @Test
  void anAppendWithoutEntriesIsAcknowledgedWithThePromise() {
    append();
    append();

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogMessage.Appended(EPOCH, 0, 0, true));
  }

  @Test
  void entriesAreAcknowledgedOnceDurable() {
    append(entry(1), entry(2));

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogMessage.Appended(EPOCH, 0, 0, true));
    persist();
    assertThat(sent.getLast()).isEqualTo(new LogMessage.Appended(EPOCH, 2, 0, true));
  }

  @Test
  void replyWaitsUntilPromiseIsDurable() {
    assertThat(follower.onPrepare(MASTER, EPOCH)).isTrue();
    assertThat(follower.onPrepare(MASTER, EPOCH)).isFalse();
    executeEffects(state);
    append();

    assertThat(sent).isEmpty();
    persist();
    assertThat(sent).containsExactly(new LogMessage.Appended(EPOCH, 0, 0, true));
  }

  @Test
  void loadedPromiseCountsAsDurable() {
    ReplicatedLogState old = state(EPOCH);

    new LogFollower(old)
        .onAppend(MASTER, new LogMessage.Append(EPOCH, Position.START, List.of(), 0));
    executeEffects(old);

    assertThat(sent).containsExactly(new LogMessage.Appended(EPOCH, 0, 0, true));
  }
}
