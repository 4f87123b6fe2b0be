package io.troupe.lsm.replicated;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The follower side of the log protocol, which every member runs in any role: it handles prepare,
 * append and fetch requests.
 */
final class ReplicatedLogFollower {

  /** The number of retry intervals within which a live master replies. */
  private static final int MASTER_PROBE_RETRIES = 3;

  private final ReplicatedLogState state;
  private @Nullable GroupMemberId promisedTo;
  // lags the state's promised epoch if this member became a candidate since
  private long promisedEpoch;
  private long promiseTicket;
  private boolean promiseOnDisk;
  private @Nullable GroupMemberId master;
  private long masterEpoch;

  /** The log is equal to that of the master of {@code masterEpoch} up to here. */
  private long matchIndex;

  /** The master's commit index, capped at the matching prefix of this log. */
  private long learnedCommit;

  /** The master's commit index, uncapped. */
  private long masterCommitted;

  /** The last sender of entries or a snapshot. */
  private @Nullable GroupMemberId lastSender;

  private long lastContactAt;

  /** When a master last reported that it cannot commit without this member. */
  private Optional<Long> neededAt = Optional.empty();

  /** The time of the first unanswered probe of the master. */
  private Optional<Long> probedAt = Optional.empty();

  ReplicatedLogFollower(ReplicatedLogState state) {
    this.state = state;
  }

  /** The master that last sent entries, if any. */
  @Nullable GroupMemberId master() {
    return master;
  }

  /**
   * Called when this member becomes master. Members forward pre-vote requests to their last known
   * master, so former masters that kept their predecessors could forward a request in a circle.
   */
  void forgetMaster() {
    master = null;
  }

  /** The commit index that the master last reported. */
  long masterCommitted() {
    return masterCommitted;
  }

  /** Records that a member sent entries or part of a snapshot. */
  void recordContact(GroupMemberId from) {
    lastSender = from;
    lastContactAt = state.now();
    probedAt = Optional.empty();
  }

  boolean hasRecentMasterContact() {
    return lastSender != null && state.now() - lastContactAt < state.timeoutNanos();
  }

  void onNeeded(long epoch) {
    if (epoch == state.promised()) {
      neededAt = Optional.of(state.now());
    }
  }

  boolean isNeeded() {
    return neededAt.filter(at -> state.now() - at < state.timeoutNanos()).isPresent();
  }

  /**
   * Handles a pre-vote request. An idle master is silent, so this member probes its last known
   * master before replying that there is none.
   */
  void onAskMaster(GroupMemberId from, long epoch) {
    if (hasRecentMasterContact() && !from.equals(lastSender)) {
      return;
    }
    GroupMemberId known = master;
    long now = state.now();
    boolean silent = known == null || known.equals(from);
    if (known != null && !silent) {
      long probeTime = probedAt.filter(at -> now - at < state.timeoutNanos()).orElse(now);
      probedAt = Optional.of(probeTime);
      state.send(known, new LogReplicationMessage.AskMaster(epoch));
      silent = now - probeTime >= MASTER_PROBE_RETRIES * state.retryNanos();
    }
    if (silent) {
      state.send(from, new LogReplicationMessage.NoMaster(epoch, state.promised()));
    }
  }

  /**
   * Handles a prepare request. Returns true for a new promise, after which the member must step
   * down.
   */
  boolean onPrepare(GroupMemberId from, long epoch) {
    if (epoch > state.promised()) {
      promise(from, epoch);
      return true;
    }
    if (epoch < state.promised() || epoch != promisedEpoch || !from.equals(promisedTo)) {
      state.send(from, new LogReplicationMessage.Refused(epoch, state.promised()));
    } else if (promiseOnDisk) {
      state.send(
          from,
          new LogReplicationMessage.Promised(epoch, state.logSummary.last(), state.isVoter()));
    }
    return false;
  }

  /** Appends entries from a master whose epoch is at least the promised one. */
  void onAppend(GroupMemberId from, LogReplicationMessage.Append append) {
    if (append.epoch() > state.promised()) {
      promise(from, append.epoch());
    }
    if (contradictsTrimmedEntries(append)) {
      return;
    }
    recordContact(from);
    masterCommitted = append.committed();
    if (masterEpoch != append.epoch()) {
      masterEpoch = append.epoch();
      matchIndex = 0;
    }
    master = from;
    LogEpochIndex logSummary = state.logSummary;
    LogPosition base = logSummary.base();
    if (append.after().index() >= base.index() && !logSummary.contains(append.after())) {
      acknowledge(); // reports whether there is space
      state.send(
          from,
          new LogReplicationMessage.Mismatch(append.epoch(), tryAfter(append.after().index())));
      return;
    }
    List<ReplicatedLogEntry> entries = append.entries();
    state.appendFromPeer(entries);
    // Entries up to the base are committed, so every master has them.
    long upTo = entries.isEmpty() ? append.after().index() : entries.getLast().index();
    matchIndex = Math.max(matchIndex, Math.max(upTo, base.index()));
    learnedCommit = Math.max(learnedCommit, Math.min(append.committed(), matchIndex));
    state.commit(learnedCommit);
    if (state.durable() >= matchIndex) {
      acknowledge();
    }
  }

  /**
   * Whether the master has an entry of a later epoch in the place of a trimmed one. That master is
   * stale, or was elected by repaired members that have lost committed entries.
   *
   * @throws IllegalStateException if the master has committed that entry
   */
  private boolean contradictsTrimmedEntries(LogReplicationMessage.Append append) {
    LogPosition base = state.logSummary.base();
    LogPosition newest = append.after();
    for (ReplicatedLogEntry entry : append.entries()) {
      if (entry.index() <= base.index()) {
        newest = entry.position();
      }
    }
    boolean contradicts = newest.index() <= base.index() && newest.epoch() > base.epoch();
    if (contradicts && newest.index() <= append.committed()) {
      throw new IllegalStateException(
          "the master has committed " + newest + ", but " + state.self + " has applied " + base);
    }
    return contradicts;
  }

  void onFetch(GroupMemberId from, LogReplicationMessage.Fetch fetch) {
    LogEpochIndex logSummary = state.logSummary;
    if (fetch.epoch() != state.promised()) {
      state.send(from, new LogReplicationMessage.Refused(fetch.epoch(), state.promised()));
    } else if (!logSummary.contains(fetch.after())
        && fetch.after().index() <= logSummary.base().index()) {
      // The position was trimmed or conflicts with committed entries, so only a snapshot helps.
      state.effect(new ReplicatedLogAction.ShipSnapshot(from, fetch.epoch()));
    } else if (!logSummary.contains(fetch.after())) {
      state.send(
          from, new LogReplicationMessage.Mismatch(fetch.epoch(), tryAfter(fetch.after().index())));
    } else {
      long upTo = Math.min(logSummary.lastIndex(), fetch.after().index() + state.window());
      state.effect(
          new ReplicatedLogAction.Ship(
              from, fetch.epoch(), fetch.after(), upTo, state.committed(), true));
    }
  }

  void onPersisted(long ticket) {
    GroupMemberId candidate = promisedTo;
    if (candidate != null && !promiseOnDisk && ticket >= promiseTicket) {
      promiseOnDisk = true;
      if (promisedEpoch == state.promised() && masterEpoch != promisedEpoch) {
        state.send(
            candidate,
            new LogReplicationMessage.Promised(
                state.promised(), state.logSummary.last(), state.isVoter()));
      }
    }
    state.commit(learnedCommit);
    acknowledge();
  }

  void onInstalled() {
    matchIndex = Math.max(matchIndex, state.logSummary.base().index());
    acknowledge();
  }

  private void promise(GroupMemberId to, long epoch) {
    promisedTo = to;
    promisedEpoch = epoch;
    promiseTicket = state.promise(epoch);
    promiseOnDisk = false;
  }

  /**
   * Acknowledges entries, but only once the promise for their epoch is on disk, whichever candidate
   * it was given to. A crash could otherwise lose the promise.
   */
  private void acknowledge() {
    GroupMemberId to = master;
    if (to != null && masterEpoch == state.promised() && state.promiseOnDisk()) {
      state.send(
          to,
          new LogReplicationMessage.Appended(
              masterEpoch,
              Math.min(matchIndex, state.durable()),
              state.committed(),
              state.hasSpace()));
    }
  }

  /** The index after which the sender should retry, skipping the whole conflicting epoch. */
  private long tryAfter(long index) {
    LogEpochIndex logSummary = state.logSummary;
    return index > logSummary.lastIndex()
        ? logSummary.lastIndex()
        : Math.max(logSummary.base().index(), logSummary.firstOfEpochAt(index) - 1);
  }
}
