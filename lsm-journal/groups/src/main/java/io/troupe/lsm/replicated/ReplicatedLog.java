package io.troupe.lsm.replicated;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One member's side of a replicated log, as a pure, single-threaded state machine that turns
 * timestamped {@link ReplicatedLogInput inputs} into ordered {@link ReplicatedLogAction effects}.
 *
 * <p><b>Protocol.</b> The holder of the group's lease becomes master. It picks an epoch above all
 * that it has seen, and asks the voters to promise to reject older ones; they persist the promise
 * before replying. With promises from a majority, it adopts the most up-to-date log among them, by
 * last {@link LogPosition}, and appends a barrier entry in its own epoch. It serves once the
 * barrier is on a majority. From then on an entry is committed when it is durable on a majority, in
 * one round trip.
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

  private final ReplicatedLogState state;
  private final ReplicatedLogFollower follower;
  private @Nullable MasterCandidate masterCandidate;
  private @Nullable ReplicatedLogMaster master;
  private @Nullable PreVoteRound preVoteRound;
  private boolean leaseHeld;
  private boolean searching;

  /** How often this member has gained the lease since the group last had a master. */
  private int leasesSinceLastMaster;

  private long seenEpoch;
  private long recoverAt = Long.MIN_VALUE;
  private long nextProbeAt = Long.MIN_VALUE;
  private long probePauseNanos;

  /** When each voter last answered that it knows no master. */
  private final Map<GroupMemberId, Long> noMasterAt = new HashMap<>();

  /**
   * A lagging member passes the lease on, but once in this many times it catches up instead. The
   * up-to-date member may be unable to lead, for a reason unknown here.
   */
  private static final int MAX_HAND_OVERS = 10;

  /**
   * Creates a member from its persisted state.
   *
   * @param promised the highest promised epoch, or 0
   * @param applied the last applied index, at least the log's base
   */
  public ReplicatedLog(
      GroupMemberId self,
      LogReplicationSettings settings,
      LogEpochIndex logSummary,
      long promised,
      long applied) {
    this.state = new ReplicatedLogState(self, settings, logSummary, promised, applied);
    this.follower = new ReplicatedLogFollower(state);
  }

  /**
   * Sets the time that an exchange with the farthest member may take beyond one on a local network.
   * Retransmissions and timeouts wait that much longer, and the window grows.
   */
  public void setDelayAllowance(long nanos) {
    if (nanos < 0) {
      throw new IllegalArgumentException(
          "the delay allowance must not be negative: " + nanos + " ns");
    }
    state.setDelayAllowance(nanos);
  }

  /**
   * Sets how long a voter that knows no master is not probed again. That delays no election,
   * because a new master contacts all voters.
   */
  public void setProbePause(long nanos) {
    probePauseNanos = nanos;
  }

  /**
   * Returns the delay before a retransmission. Its allowance for distance doubles with each
   * unanswered one, because a slow link is more likely still carrying the data than to have lost
   * it.
   */
  public long retryNanos(int unanswered) {
    return state.retryNanos(unanswered);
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
  public boolean contains(LogPosition position) {
    return state.logSummary.contains(position);
  }

  /** The position of an entry that its log has, or of its base. */
  public LogPosition positionAt(long index) {
    return new LogPosition(state.logSummary.epochAt(index), index);
  }

  /** The membership in effect at an entry or at the log's base. */
  public VoterConfiguration membershipAt(long index) {
    return state.logSummary.membershipAt(index);
  }

  /** The position before the first retained entry. */
  public LogPosition base() {
    return state.logSummary.base();
  }

  /** The position of the last entry. */
  public LogPosition last() {
    return state.logSummary.last();
  }

  /** The newest membership in the log, committed or not. */
  public VoterConfiguration membership() {
    return state.logSummary.membership();
  }

  /**
   * The number of the newest membership in the log, committed or not. The initial membership has no
   * entry, so any non-empty log implies it; such a member may be about to become a voter.
   */
  public int newestView() {
    return Math.max(membership().view(), last().index() > 0 ? 1 : 0);
  }

  /** The current master, as far as this member knows. */
  public Optional<GroupMemberId> masterHint() {
    return master != null ? Optional.of(state.self) : Optional.ofNullable(follower.master());
  }

  /** Whether a message from a master arrived recently. */
  public boolean hasRecentMasterContact() {
    return follower.hasRecentMasterContact();
  }

  /** Whether the master has recently reported that it cannot commit without this member. */
  public boolean isNeeded() {
    return follower.isNeeded();
  }

  /**
   * Whether the disk has been unresponsive for so long that another member should be master if
   * possible.
   */
  public boolean isDiskStalled() {
    return state.isDiskStalled();
  }

  /** Whether a majority is believed to have space, assuming that this member has. */
  public boolean othersHaveSpace() {
    return master == null || master.quorumHasSpace(true);
  }

  /** Whether a member with space is about to take over as master. */
  public boolean isHandingOverForSpace() {
    return master != null && master.isHandingOverForSpace();
  }

  /** Whether this member is becoming master and still determining what is committed. */
  public boolean isRecovering() {
    return masterCandidate != null;
  }

  /** The higher of the local commit index and the one that the master last reported. */
  public long committedByMaster() {
    return Math.max(follower.masterCommitted(), committed());
  }

  /** The member best suited to take over, if this member is master. */
  public Optional<GroupMemberId> successor() {
    return master == null ? Optional.empty() : master.successor();
  }

  /**
   * The index up to which a member's log matches; empty unless this member is master and replicates
   * to it.
   */
  public Optional<Long> matchIndex(GroupMemberId member) {
    return master == null ? Optional.empty() : master.matchIndex(member);
  }

  /** The index up to which all members have the log; empty unless this member is master. */
  public Optional<Long> replicatedToAll() {
    return master == null ? Optional.empty() : Optional.of(master.replicatedToAll());
  }

  /** Whether a snapshot at the position is ahead of the commit index. */
  public boolean wantsSnapshot(LogPosition position) {
    return position.index() > state.committed();
  }

  /**
   * Processes an input.
   *
   * @param nowNanos the time of a monotonic clock
   * @return the effects to execute, in order
   */
  public List<ReplicatedLogAction> on(ReplicatedLogInput input, long nowNanos) {
    state.now(nowNanos);
    switch (input) {
      case ReplicatedLogInput.Received(GroupMemberId from, LogReplicationMessage message) ->
          receive(from, message, nowNanos);
      case ReplicatedLogInput.Tick() -> tick(nowNanos);
      case ReplicatedLogInput.LeaseGained() -> {
        leaseHeld = true;
        preVoteRound = null;
        leasesSinceLastMaster++;
        recover(nowNanos);
      }
      case ReplicatedLogInput.LeaseLost() -> {
        leaseHeld = false;
        searching = false;
        stepDown();
      }
      case ReplicatedLogInput.SearchForMaster() -> {
        searching = true;
        startPreVote(nowNanos);
      }
      case ReplicatedLogInput.SnapshotActivity(GroupMemberId by) -> follower.recordContact(by);
      case ReplicatedLogInput.SpaceStatus(boolean has) -> state.setHasSpace(has);
      case ReplicatedLogInput.Propose(ReplicatedLogEntry.Content content) -> {
        if (master == null) {
          state.effect(new ReplicatedLogAction.Rejected(content, "this member is not the master"));
        } else {
          master.onPropose(content, nowNanos);
        }
      }
      case ReplicatedLogInput.Learner(GroupMemberId member, boolean wanted) -> {
        if (master != null) {
          master.onLearner(member, wanted, nowNanos);
        }
      }
      case ReplicatedLogInput.Persisted(long ticket) -> persisted(ticket, nowNanos);
      case ReplicatedLogInput.SnapshotInstalled(
              LogPosition position,
              VoterConfiguration membership) ->
          installed(position, membership, nowNanos);
      case ReplicatedLogInput.Compacted(long index) -> state.compact(index);
      case ReplicatedLogInput.HandOver() -> {
        if (master != null) {
          master.onHandOver(nowNanos);
        }
      }
      case ReplicatedLogInput.Transfer(GroupMemberId to) -> {
        if (master != null) {
          master.onTransfer(to);
        }
      }
    }
    return state.takeEffects();
  }

  @Override
  public String toString() {
    String role = masterCandidate != null ? "recovering" : master != null ? "master" : "following";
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

  private void receive(GroupMemberId from, LogReplicationMessage message, long now) {
    switch (message) {
      case LogReplicationMessage.Prepare(long epoch) -> {
        if (follower.onPrepare(from, epoch)) {
          stepDown();
        }
      }
      case LogReplicationMessage.Append append -> {
        if (append.epoch() < state.promised()) {
          state.send(from, new LogReplicationMessage.Refused(append.epoch(), state.promised()));
        } else if (master != null && master.epoch() == append.epoch()) {
          throw new IllegalStateException(
              "two members claim to be master in epoch " + append.epoch());
        } else {
          stepDown();
          leasesSinceLastMaster = 0;
          follower.onAppend(from, append);
        }
      }
      case LogReplicationMessage.AskMaster(long epoch) -> {
        if (master != null) {
          master.announceTo(from);
        } else if (masterCandidate == null || !leaseHeld) {
          follower.onAskMaster(from, epoch);
        }
      }
      case LogReplicationMessage.NoMaster answer -> {
        noMasterAt.put(from, now);
        if (preVoteRound != null) {
          seenEpoch = Math.max(seenEpoch, answer.promised());
          preVoteRound.onNoMaster(from, answer);
          recoverIfPreVoteWon(now);
        }
      }
      case LogReplicationMessage.Needed needed -> follower.onNeeded(needed.epoch());
      case LogReplicationMessage.Fetch fetch -> follower.onFetch(from, fetch);
      case LogReplicationMessage.Refused refused -> {
        if (refused.epoch() == epoch()) {
          seenEpoch = Math.max(seenEpoch, refused.promised());
          recoverAt = now + state.retryNanos();
          stepDown();
        }
      }
      case LogReplicationMessage.Promised promised -> {
        if (masterCandidate != null && promised.epoch() == masterCandidate.epoch()) {
          masterCandidate.onPromised(from, promised);
          proceed(now);
        }
      }
      case LogReplicationMessage.Fetched fetched -> {
        if (masterCandidate != null && fetched.epoch() == masterCandidate.epoch()) {
          masterCandidate.onFetched(from, fetched);
          proceed(now);
        }
      }
      case LogReplicationMessage.Mismatch mismatch -> {
        if (masterCandidate != null && mismatch.epoch() == masterCandidate.epoch()) {
          masterCandidate.onMismatch(from, mismatch.tryAfter(), now);
        } else if (master != null && mismatch.epoch() == master.epoch()) {
          master.onMismatch(from, mismatch.tryAfter(), now);
        }
      }
      case LogReplicationMessage.Appended appended -> {
        if (master != null && appended.epoch() == master.epoch()) {
          master.onAppended(from, appended, now);
        }
      }
    }
  }

  private void tick(long now) {
    if (masterCandidate != null) {
      masterCandidate.onTick(now);
      proceed(now);
    } else if (master != null) {
      master.onTick(now);
    } else if (leaseHeld && now >= recoverAt) {
      recover(now);
    } else if (preVoteRound != null) {
      preVoteRound.onTick(now);
    } else if (searching && now >= recoverAt) {
      startPreVote(now);
    } else if (follower.master() == null && now >= nextProbeAt) {
      nextProbeAt = now + state.timeoutNanos() / 2;
      probeForMaster(now);
    }
  }

  private void persisted(long ticket, long now) {
    state.persisted(ticket);
    follower.onPersisted(ticket);
    if (masterCandidate != null) {
      masterCandidate.onPersisted(ticket);
      proceed(now);
    } else if (master != null) {
      master.onPersisted();
    }
  }

  private void installed(LogPosition position, VoterConfiguration membership, long now) {
    if (!wantsSnapshot(position)) {
      throw new IllegalArgumentException(
          "a snapshot of " + position + " is older than what is committed");
    }
    if (position.epoch() > epoch()) { // a later master exists
      seenEpoch = Math.max(seenEpoch, position.epoch());
      stepDown();
    }
    state.installed(position, membership);
    follower.onInstalled();
    if (masterCandidate != null) {
      masterCandidate.onInstalled();
      proceed(now);
    }
  }

  private void recover(long now) {
    if (master == null && masterCandidate == null) {
      boolean catchUpAnyway = leaseHeld && leasesSinceLastMaster % MAX_HAND_OVERS == 0;
      masterCandidate = new MasterCandidate(state, nextEpoch(), leaseHeld, catchUpAnyway, now);
    }
  }

  /**
   * Asks the voters for the master. An idle master is silent, so a restarted member would not learn
   * what it missed.
   */
  private void probeForMaster(long now) {
    noMasterAt.values().removeIf(at -> now - at >= probePauseNanos);
    for (GroupMemberId voter : membership().voters()) {
      if (!voter.equals(state.self) && !noMasterAt.containsKey(voter)) {
        state.send(voter, new LogReplicationMessage.AskMaster(state.promised()));
      }
    }
  }

  private long nextEpoch() {
    return Math.max(state.promised(), seenEpoch) + 1;
  }

  private void startPreVote(long now) {
    if (master == null && masterCandidate == null && !follower.hasRecentMasterContact()) {
      preVoteRound = new PreVoteRound(state, nextEpoch(), now);
      recoverIfPreVoteWon(now);
    }
  }

  private void recoverIfPreVoteWon(long now) {
    if (preVoteRound != null && preVoteRound.hasMajority()) {
      preVoteRound = null;
      recover(now);
    }
  }

  private void proceed(long now) {
    MasterCandidate current = masterCandidate;
    if (current == null || !current.isComplete(now)) {
      return;
    }
    masterCandidate = null;
    if (membership().voters().contains(state.self)) {
      leasesSinceLastMaster = 0;
      follower.forgetMaster();
      master = new ReplicatedLogMaster(state, current.epoch(), now);
    } else {
      recoverAt = now + state.retryNanos();
      state.effect(new ReplicatedLogAction.ReleaseLease(Optional.empty()));
    }
  }

  private void stepDown() {
    preVoteRound = null;
    masterCandidate = null;
    ReplicatedLogMaster current = master;
    master = null;
    if (current != null && current.isServing()) {
      state.effect(new ReplicatedLogAction.StopServing(current.epoch()));
    }
  }

  /** The epoch in which this member is candidate or master; 0 for a follower. */
  private long epoch() {
    if (masterCandidate != null) {
      return masterCandidate.epoch();
    }
    return master != null ? master.epoch() : 0;
  }
}
