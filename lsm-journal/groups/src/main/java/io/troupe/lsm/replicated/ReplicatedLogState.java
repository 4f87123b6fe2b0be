package io.troupe.lsm.replicated;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** A member's log state, including pending writes, and the effects that it has queued. */
final class ReplicatedLogState {

  /** A submitted disk write. Entries that were truncated since do not count towards it. */
  private static final class PendingWrite {
    final long ticket;
    final long at;
    long entriesUpTo;

    PendingWrite(long ticket, long at, long entriesUpTo) {
      this.ticket = ticket;
      this.at = at;
      this.entriesUpTo = entriesUpTo;
    }
  }

  /** The window grows by its configured size for each such delay. */
  private static final long WINDOW_STEP_NANOS = 25_000_000;

  /** So many windows of the usual entries still fit into a link's send queue. */
  private static final int MAX_WINDOW_FACTOR = 4;

  private static final int MAX_RETRY_DOUBLINGS = 2;

  final GroupMemberId self;
  private final LogReplicationSettings settings;
  final LogEpochIndex logSummary;
  private final ArrayDeque<PendingWrite> writes = new ArrayDeque<>();
  private List<ReplicatedLogAction> effects = new ArrayList<>();
  private long promised;
  private long committed;
  private long durable;
  private long lastTicket;
  private long promiseTicket;
  private long persisted;
  private long allowanceNanos;

  /** The time of the current input. */
  private long now;

  /** Whether the store accepts writes that need space. */
  private boolean hasSpace = true;

  ReplicatedLogState(
      GroupMemberId self,
      LogReplicationSettings settings,
      LogEpochIndex logSummary,
      long promised,
      long committed) {
    this.self = self;
    this.settings = settings;
    this.logSummary = logSummary;
    this.promised = promised;
    this.committed = committed;
    this.durable = logSummary.lastIndex();
  }

  void setDelayAllowance(long nanos) {
    allowanceNanos = nanos;
  }

  long retryNanos() {
    return retryNanos(0);
  }

  /** See {@link ReplicatedLog#retryNanos}. */
  long retryNanos(int unanswered) {
    return settings.retryNanos() + (allowanceNanos << Math.min(unanswered, MAX_RETRY_DOUBLINGS));
  }

  /** The time after which another member counts as unresponsive. */
  long timeoutNanos() {
    return settings.timeoutNanos() + 4 * allowanceNanos;
  }

  /** The maximum number of entries in flight to a member. */
  int window() {
    return settings.window()
        * (int) Math.min(1 + allowanceNanos / WINDOW_STEP_NANOS, MAX_WINDOW_FACTOR);
  }

  /** The highest promised epoch, which may not be on disk yet. */
  long promised() {
    return promised;
  }

  /** Whether the latest promise is on disk. */
  boolean promiseOnDisk() {
    return promiseTicket <= persisted;
  }

  /** Entries up to here are known to be committed, and in this log. */
  long committed() {
    return committed;
  }

  /** Entries up to here are on disk. */
  long durable() {
    return durable;
  }

  long now() {
    return now;
  }

  void now(long nanos) {
    now = nanos;
  }

  /**
   * Whether a write has been pending for so long that the group must continue without this member.
   */
  boolean isDiskStalled() {
    return !writes.isEmpty() && now - writes.peek().at > settings.timeoutNanos();
  }

  boolean hasSpace() {
    return hasSpace;
  }

  void setHasSpace(boolean has) {
    hasSpace = has;
  }

  /** Whether this member votes, by the newest membership in its log. */
  boolean isVoter() {
    return logSummary.membership().voters().contains(self);
  }

  void effect(ReplicatedLogAction effect) {
    effects.add(effect);
  }

  void send(GroupMemberId to, LogReplicationMessage message) {
    effects.add(new ReplicatedLogAction.Send(to, message));
  }

  List<ReplicatedLogAction> takeEffects() {
    List<ReplicatedLogAction> taken = effects;
    effects = new ArrayList<>();
    return taken;
  }

  /** Promises an epoch. Returns the ticket that comes back when it is on disk. */
  long promise(long epoch) {
    promised = epoch;
    promiseTicket = write(durable);
    effects.add(new ReplicatedLogAction.PersistPromise(promiseTicket, epoch));
    return promiseTicket;
  }

  /** Appends an entry that this member created. */
  void append(ReplicatedLogEntry entry) {
    logSummary.append(entry);
    persist(entry.index(), List.of(entry));
  }

  /**
   * Appends a peer's entries after a matching position, skipping known entries and truncating
   * conflicting ones.
   */
  void appendFromPeer(List<ReplicatedLogEntry> entries) {
    int known = 0;
    while (known < entries.size()
        && (entries.get(known).index() <= logSummary.base().index()
            || logSummary.contains(entries.get(known).position()))) {
      known++;
    }
    List<ReplicatedLogEntry> fresh = entries.subList(known, entries.size());
    if (fresh.isEmpty()) {
      return;
    }
    long from = fresh.getFirst().index();
    if (from <= committed) {
      throw new IllegalStateException(
          "entry "
              + from
              + " would be overwritten, but the commit index is "
              + committed
              + ", at "
              + self);
    }
    logSummary.truncate(from);
    durable = Math.min(durable, from - 1);
    for (PendingWrite write : writes) {
      write.entriesUpTo = Math.min(write.entriesUpTo, from - 1);
    }
    fresh.forEach(logSummary::append);
    persist(from, List.copyOf(fresh));
  }

  /** The write with that ticket, and all before it, are on disk. */
  void persisted(long ticket) {
    persisted = Math.max(persisted, ticket);
    while (!writes.isEmpty() && writes.peek().ticket <= ticket) {
      durable = Math.max(durable, writes.remove().entriesUpTo);
    }
  }

  /** Advances the commit index, but not beyond the entries on disk. */
  void commit(long index) {
    long upTo = Math.min(index, durable);
    if (upTo > committed) {
      committed = upTo;
      effects.add(new ReplicatedLogAction.Commit(upTo));
    }
  }

  /** Records that a snapshot was installed. */
  void installed(LogPosition position, VoterConfiguration membership) {
    if (logSummary.contains(position)) {
      logSummary.compact(position.index());
    } else {
      logSummary.reset(position, membership);
      for (PendingWrite write : writes) {
        write.entriesUpTo = Math.min(write.entriesUpTo, position.index());
      }
      durable = position.index();
    }
    durable = Math.max(durable, position.index());
    committed = Math.max(committed, position.index());
  }

  /** Entries up to an index, which are applied, were dropped. */
  void compact(long index) {
    if (index > committed) {
      throw new IllegalArgumentException(
          "cannot trim up to " + index + ", the commit index is " + committed);
    }
    if (index > logSummary.base().index()) {
      logSummary.compact(index);
    }
  }

  private void persist(long truncateFrom, List<ReplicatedLogEntry> entries) {
    long ticket = write(logSummary.lastIndex());
    effects.add(new ReplicatedLogAction.PersistEntries(ticket, truncateFrom, entries));
  }

  private long write(long entriesUpTo) {
    writes.add(new PendingWrite(++lastTicket, now, entriesUpTo));
    return lastTicket;
  }
}
