package io.troupe.lsm.replicated;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One member's side of a replicated log, as a pure, single-threaded state machine that turns
 * timestamped {@link LogInput inputs} into ordered {@link LogEffect effects}.
 *
 * <p><b>Protocol.</b> The holder of the group's lease becomes master. It picks an epoch above all
 * that it has seen, and asks the voters to promise to reject older ones; they persist the promise
 * before replying. With promises from a majority, it adopts the most up-to-date log among them, by
 * last {@link Position}, and appends a barrier entry in its own epoch. It serves once the barrier
 * is on a majority. From then on an entry is committed when it is durable on a majority, in one
 * round trip.
 *
 * <p><b>Safety</b> depends on promises, never on the lease or a clock; two lease holders only cost
 * time.
 *
 * <ol>
 *   <li>An epoch has at most one master, because a voter promises it once and two majorities share
 *       a voter. Epoch and index therefore identify an entry.
 *   <li>Logs that share an entry are equal up to it, because entries are appended only after a
 *       matching position.
 *   <li>A committed entry is in the log of every later master. A voter in both majorities had the
 *       entry when it promised the later epoch, since it would have rejected it afterwards. The
 *       adopted log is at least as up to date as that voter's. If it ends in the entry's epoch, it
 *       is at least as long and has the entry (2). If it ends in a later epoch, that epoch's master
 *       had the entry, by induction.
 *   <li>An entry of an earlier epoch is committed only by a later entry of the current master (the
 *       barrier). Even on a majority, it could otherwise be overwritten by a log of an intermediate
 *       epoch.
 *   <li>A membership takes effect as soon as its entry is in a log. Only a serving master changes
 *       it, by one voter at a time and after the previous change is committed, so majorities of
 *       consecutive memberships overlap. A candidate needs promises from a majority of the
 *       membership in the adopted log.
 * </ol>
 *
 * <p>The protocol is Paxos over a log, with elements of Viewstamped Replication (Oki and Liskov,
 * 1988) and Raft (Ongaro and Ousterhout, 2014).
 */
public final class ReplicatedLog {

  private final LogState state;
  private final Follower follower;
  private @Nullable Recovery recovery;
  private @Nullable Master master;
  private @Nullable Search search;
  private boolean leaseHeld;
  private boolean finding;

  /** How often this member has gained the lease since the group last had a master. */
  private int leases;

  private long seenEpoch;
  private long recoverAt = Long.MIN_VALUE;
  private long askAt = Long.MIN_VALUE;

  /**
   * A lagging member passes the lease on, but once in this many times it catches up instead. The
   * up-to-date member may be unable to lead, for a reason unknown here.
   */
  private static final int HAND_OVERS = 10;

  /**
   * Creates a member from its persisted state.
   *
   * @param promised the highest promised epoch, or 0
   * @param applied the last applied index, at least the log's base
   */
  public ReplicatedLog(
      MemberId self, LogSettings settings, Outline outline, long promised, long applied) {
    this.state = new LogState(self, settings, outline, promised, applied);
    this.follower = new Follower(state);
  }

  /** Whether this member may serve reads from its state while it holds the lease. */
  public boolean isServing() {
    return master != null && master.isServing();
  }

  /** Entries up to here are committed. */
  public long committed() {
    return state.committed();
  }

  /** Whether the position is that of an entry or of the log's base. */
  public boolean has(Position position) {
    return state.outline.has(position);
  }

  /** The position of an entry that its log has, or of its base. */
  public Position positionAt(long index) {
    return new Position(state.outline.epochAt(index), index);
  }

  /** The membership in effect at an entry or at the log's base. */
  public Membership membershipAt(long index) {
    return state.outline.membershipAt(index);
  }

  /** The position before the first retained entry. */
  public Position base() {
    return state.outline.base();
  }

  /** The position of the last entry. */
  public Position last() {
    return state.outline.last();
  }

  /** The newest membership in the log, committed or not. */
  public Membership membership() {
    return state.outline.membership();
  }

  /**
   * The number of the newest membership in the log, committed or not. The initial membership has no
   * entry, so any non-empty log implies it; such a member may be about to become a voter.
   */
  public int newestView() {
    return Math.max(membership().view(), last().index() > 0 ? 1 : 0);
  }

  /** The current master, as far as this member knows. */
  public Optional<MemberId> masterHint() {
    return master != null ? Optional.of(state.self) : Optional.ofNullable(follower.master());
  }

  /** Whether a message from a master arrived recently. */
  public boolean hearsMaster() {
    return follower.hearsMaster();
  }

  /** Whether the master has recently reported that it cannot commit without this member. */
  public boolean isNeeded() {
    return follower.isNeeded();
  }

  /**
   * Whether the disk has been unresponsive for so long that another member should be master if
   * possible.
   */
  public boolean isStuck() {
    return state.isStuck();
  }

  /** Whether a majority is believed to have space, assuming that this member has. */
  public boolean othersHaveRoom() {
    return master == null || master.hasRoom(true);
  }

  /** Whether a member with space is about to take over as master. */
  public boolean handsOverForRoom() {
    return master != null && master.handsOverForRoom();
  }

  /** Whether this member is becoming master and still determining what is committed. */
  public boolean isRecovering() {
    return recovery != null;
  }

  /** The higher of the local commit index and the one that the master last reported. */
  public long committedByMaster() {
    return Math.max(follower.masterCommitted(), committed());
  }

  /** The member best suited to take over, if this member is master. */
  public Optional<MemberId> successor() {
    return master == null ? Optional.empty() : master.successor();
  }

  /**
   * The index up to which a member's log matches; empty unless this member is master and replicates
   * to it.
   */
  public Optional<Long> match(MemberId member) {
    return master == null ? Optional.empty() : master.match(member);
  }

  /** Whether a snapshot at the position is ahead of the commit index. */
  public boolean wantsSnapshot(Position position) {
    return position.index() > state.committed();
  }

  /**
   * Processes an input.
   *
   * @param nowNanos the time of a monotonic clock
   * @return the effects to execute, in order
   */
  public List<LogEffect> on(LogInput input, long nowNanos) {
    state.now(nowNanos);
    switch (input) {
      case LogInput.Received(MemberId from, LogMessage message) -> receive(from, message, nowNanos);
      case LogInput.Tick() -> tick(nowNanos);
      case LogInput.LeaseGained() -> {
        leaseHeld = true;
        search = null;
        leases++;
        recover(nowNanos);
      }
      case LogInput.LeaseLost() -> {
        leaseHeld = false;
        finding = false;
        stepDown();
      }
      case LogInput.Find() -> {
        finding = true;
        search(nowNanos);
      }
      case LogInput.Fed(MemberId by) -> follower.heard(by);
      case LogInput.Room(boolean has) -> state.room(has);
      case LogInput.Propose(LogEntry.Content content) -> {
        if (master == null) {
          state.effect(new LogEffect.Rejected(content, "not the master"));
        } else {
          master.onPropose(content, nowNanos);
        }
      }
      case LogInput.Learner(MemberId member, boolean wanted) -> {
        if (master != null) {
          master.onLearner(member, wanted, nowNanos);
        }
      }
      case LogInput.Persisted(long ticket) -> persisted(ticket, nowNanos);
      case LogInput.SnapshotInstalled(Position position, Membership membership) ->
          installed(position, membership, nowNanos);
      case LogInput.Compacted(long index) -> state.compact(index);
      case LogInput.HandOver() -> {
        if (master != null) {
          master.onHandOver(nowNanos);
        }
      }
      case LogInput.Transfer(MemberId to) -> {
        if (master != null) {
          master.onTransfer(to);
        }
      }
    }
    return state.takeEffects();
  }

  @Override
  public String toString() {
    String role = recovery != null ? "recovering" : master != null ? "master" : "following";
    return role
        + " in epoch "
        + state.promised()
        + ", log to "
        + last()
        + ", committed to "
        + committed()
        + ", "
        + membership();
  }

  private void receive(MemberId from, LogMessage message, long now) {
    switch (message) {
      case LogMessage.Prepare(long epoch) -> {
        if (follower.onPrepare(from, epoch)) {
          stepDown();
        }
      }
      case LogMessage.Append append -> {
        if (append.epoch() < state.promised()) {
          state.send(from, new LogMessage.Refused(append.epoch(), state.promised()));
        } else if (master != null && master.epoch() == append.epoch()) {
          throw new IllegalStateException("two masters of epoch " + append.epoch());
        } else {
          stepDown();
          leases = 0;
          follower.onAppend(from, append);
        }
      }
      case LogMessage.AskMaster(long epoch) -> {
        if (master != null) {
          master.answer(from);
        } else if (recovery == null || !leaseHeld) {
          follower.onAskMaster(from, epoch);
        }
      }
      case LogMessage.NoMaster answer -> {
        if (search != null) {
          seenEpoch = Math.max(seenEpoch, answer.promised());
          search.onNoMaster(from, answer);
          findIfInVain(now);
        }
      }
      case LogMessage.Needed needed -> follower.onNeeded(needed.epoch());
      case LogMessage.Fetch fetch -> follower.onFetch(from, fetch);
      case LogMessage.Refused refused -> {
        if (refused.epoch() == epoch()) {
          seenEpoch = Math.max(seenEpoch, refused.promised());
          recoverAt = now + state.settings.retryNanos();
          stepDown();
        }
      }
      case LogMessage.Promised promised -> {
        if (recovery != null && promised.epoch() == recovery.epoch()) {
          recovery.onPromised(from, promised);
          proceed(now);
        }
      }
      case LogMessage.Fetched fetched -> {
        if (recovery != null && fetched.epoch() == recovery.epoch()) {
          recovery.onFetched(from, fetched);
          proceed(now);
        }
      }
      case LogMessage.Mismatch mismatch -> {
        if (recovery != null && mismatch.epoch() == recovery.epoch()) {
          recovery.onMismatch(from, mismatch.tryAfter(), now);
        } else if (master != null && mismatch.epoch() == master.epoch()) {
          master.onMismatch(from, mismatch.tryAfter(), now);
        }
      }
      case LogMessage.Appended appended -> {
        if (master != null && appended.epoch() == master.epoch()) {
          master.onAppended(from, appended, now);
        }
      }
    }
  }

  private void tick(long now) {
    if (recovery != null) {
      recovery.onTick(now);
      proceed(now);
    } else if (master != null) {
      master.onTick(now);
    } else if (leaseHeld && now >= recoverAt) {
      recover(now);
    } else if (search != null) {
      search.onTick(now);
    } else if (finding && now >= recoverAt) {
      search(now);
    } else if (follower.master() == null && now >= askAt) {
      askAt = now + state.settings.patienceNanos() / 2;
      askWhoLeads();
    }
  }

  private void persisted(long ticket, long now) {
    state.persisted(ticket);
    follower.onPersisted(ticket);
    if (recovery != null) {
      recovery.onPersisted(ticket);
      proceed(now);
    } else if (master != null) {
      master.onPersisted();
    }
  }

  private void installed(Position position, Membership membership, long now) {
    if (!wantsSnapshot(position)) {
      throw new IllegalArgumentException(
          "a snapshot of " + position + " is older than what is committed");
    }
    state.installed(position, membership);
    follower.onInstalled();
    if (recovery != null) {
      recovery.onInstalled();
      proceed(now);
    }
  }

  private void recover(long now) {
    if (master == null && recovery == null) {
      boolean copies = leaseHeld && leases % HAND_OVERS == 0;
      recovery = new Recovery(state, nextEpoch(), leaseHeld, copies, now);
    }
  }

  /**
   * Asks the voters for the master. An idle master is silent, so a restarted member would not learn
   * what it missed.
   */
  private void askWhoLeads() {
    for (MemberId voter : membership().voters()) {
      if (!voter.equals(state.self)) {
        state.send(voter, new LogMessage.AskMaster(state.promised()));
      }
    }
  }

  private long nextEpoch() {
    return Math.max(state.promised(), seenEpoch) + 1;
  }

  private void search(long now) {
    if (master == null && recovery == null && !follower.hearsMaster()) {
      search = new Search(state, nextEpoch(), now);
      findIfInVain(now);
    }
  }

  private void findIfInVain(long now) {
    if (search != null && search.isInVain()) {
      search = null;
      recover(now);
    }
  }

  private void proceed(long now) {
    Recovery current = recovery;
    if (current == null || !current.isComplete(now)) {
      return;
    }
    recovery = null;
    if (membership().voters().contains(state.self)) {
      leases = 0;
      master = new Master(state, current.epoch(), now);
    } else {
      recoverAt = now + state.settings.retryNanos();
      state.effect(new LogEffect.ReleaseLease(Optional.empty()));
    }
  }

  private void stepDown() {
    search = null;
    recovery = null;
    Master current = master;
    master = null;
    if (current != null && current.isServing()) {
      state.effect(new LogEffect.StopServing(current.epoch()));
    }
  }

  /** The epoch in which this member is candidate or master; 0 for a follower. */
  private long epoch() {
    if (recovery != null) {
      return recovery.epoch();
    }
    return master != null ? master.epoch() : 0;
  }
}
