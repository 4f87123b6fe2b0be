package io.troupe.lsm.replicated;

import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The master role of the log protocol: appends, replicates and commits entries in one epoch. */
final class ReplicatedLogMaster {

  private final ReplicatedLogState state;
  private final long epoch;
  private final long barrier;
  private final Map<GroupMemberId, FollowerProgress> followers = new TreeMap<>();
  private final Set<GroupMemberId> learners = new TreeSet<>();
  private boolean serving;
  private @Nullable GroupMemberId successor;
  private boolean released;

  /** When the followers were last probed for free space. */
  private long spaceProbeAt;

  private boolean transferringForSpace;

  /** The start of a pending hand-over to any other member. */
  private Optional<Long> handOverRequestedAt = Optional.empty();

  /** When this member last had free space. */
  private long hadSpaceAt;

  /** The number of probes after which no member is expected to take over. */
  private static final int MAX_SPACE_PROBES = 3;

  /** The commit index when the log last made progress or was idle. */
  private long lastProgressIndex;

  private long lastProgressAt;

  /** Whether commits stalled and some entries are still uncommitted. */
  private boolean stalled;

  /** The index of the barrier last appended by {@link #unblockFullFollowers}. */
  private long unblockingBarrier;

  ReplicatedLogMaster(ReplicatedLogState state, long epoch, long now) {
    this.state = state;
    // a member that just got the lease for its space must not return it at once
    this.spaceProbeAt = now;
    this.lastProgressAt = now;
    this.hadSpaceAt = now;
    this.epoch = epoch;
    this.barrier = state.logSummary.lastIndex() + 1;
    state.append(new ReplicatedLogEntry(epoch, barrier, new ReplicatedLogEntry.Barrier()));
    updateFollowers(now);
    shipAll(now);
  }

  long epoch() {
    return epoch;
  }

  boolean isServing() {
    return serving;
  }

  /** The index up to which a member's log matches; empty if it is not a follower. */
  Optional<Long> matchIndex(GroupMemberId member) {
    return Optional.ofNullable(followers.get(member)).map(progress -> progress.match);
  }

  /** The index up to which all followers have the log, including the learners. */
  long replicatedToAll() {
    long index = state.committed();
    for (FollowerProgress progress : followers.values()) {
      index = Math.min(index, progress.match);
    }
    return index;
  }

  void onPropose(ReplicatedLogEntry.Content content, long now) {
    Optional<String> refusal = refusal(content);
    if (refusal.isPresent()) {
      state.effect(new ReplicatedLogAction.Rejected(content, refusal.get()));
      return;
    }
    append(content, now);
  }

  private void append(ReplicatedLogEntry.Content content, long now) {
    long last = state.logSummary.lastIndex();
    for (FollowerProgress progress : followers.values()) {
      progress.awaitingSince = progress.match == last ? now : progress.awaitingSince;
    }
    state.append(new ReplicatedLogEntry(epoch, last + 1, content));
    if (content instanceof ReplicatedLogEntry.Members) {
      updateFollowers(now);
    }
    shipAll(now);
  }

  void onLearner(GroupMemberId member, boolean wanted, long now) {
    if (wanted) {
      learners.add(member);
    } else {
      learners.remove(member);
    }
    updateFollowers(now);
    shipAll(now);
  }

  /**
   * The best successor: a nearly up-to-date voter, preferably with space, and then with the most
   * entries.
   */
  Optional<GroupMemberId> successor() {
    return successor(progress -> true);
  }

  private Optional<GroupMemberId> successor(Predicate<FollowerProgress> eligible) {
    long near = state.logSummary.lastIndex() - state.window();
    return followers.entrySet().stream()
        .filter(other -> state.logSummary.membership().voters().contains(other.getKey()))
        .filter(other -> other.getValue().match >= near)
        .filter(other -> eligible.test(other.getValue()))
        .max(
            Comparator.comparing(
                    (Map.Entry<GroupMemberId, FollowerProgress> other) -> other.getValue().hasSpace)
                .thenComparing(other -> other.getValue().match))
        .map(Map.Entry::getKey);
  }

  void onTransfer(GroupMemberId to) {
    FollowerProgress progress = followers.get(to);
    if (progress != null && !progress.hasSpace && state.hasSpace()) {
      return; // it would only give the lease back
    }
    transferringForSpace = false;
    successor = to.equals(state.self) ? null : to;
    released = false;
    handOver();
  }

  /** Starts a hand-over by probing all followers, since an up-to-date one may be dead. */
  void onHandOver(long now) {
    if (serving && successor == null && handOverRequestedAt.isEmpty()) {
      handOverRequestedAt = Optional.of(now);
      followers.forEach((member, progress) -> sendHeartbeat(member, progress, now));
    }
  }

  /** Hands over to a voter that has replied since the probe, or cancels after the timeout. */
  private void continueHandOver(long now) {
    if (handOverRequestedAt.isEmpty()) {
      return;
    }
    long since = handOverRequestedAt.get();
    if (now - since >= state.timeoutNanos()) {
      handOverRequestedAt = Optional.empty();
      if (successor != null) {
        onTransfer(state.self);
      }
    } else if (successor == null) {
      successor(other -> reportedSpaceSince(other, since)).ifPresent(this::onTransfer);
    }
  }

  void onAppended(GroupMemberId from, LogReplicationMessage.Appended appended, long now) {
    FollowerProgress progress = followers.get(from);
    if (progress == null) {
      return;
    }
    boolean hasAdvanced = appended.match() > progress.match;
    if (hasAdvanced || appended.match() == state.logSummary.lastIndex()) {
      progress.awaitingSince = now; // a member that lags far also replies, but without progress
    }
    progress.matched(appended.match());
    progress.committed = Math.max(progress.committed, appended.committed());
    progress.lastActivityAt = now;
    progress.lastReplyAt = now;
    progress.unansweredRetries = 0;
    progress.hasSpace = appended.hasSpace();
    advanceCommitIndex();
    if (hasAdvanced || progress.hasSpace) {
      // otherwise retry on ticks, since a full member may refuse every time
      ship(from, progress, now);
    }
  }

  void onMismatch(GroupMemberId from, long tryAfter, long now) {
    FollowerProgress progress = followers.get(from);
    if (progress != null
        && tryAfter + 1 < progress.next
        && progress.recordMismatch(tryAfter, now, state.retryNanos())) {
      progress.lowerMatch(tryAfter, now);
      long base = state.logSummary.base().index();
      boolean mayHaveBase = tryAfter < base && base < state.logSummary.lastIndex();
      progress.startAfter(mayHaveBase && progress.recordTryAtBase() ? base : tryAfter);
      if (progress.hasSpace) {
        ship(from, progress, now);
      }
    }
  }

  void onPersisted() {
    advanceCommitIndex();
  }

  /** Retransmits unacknowledged entries and the commit index. */
  void onTick(long now) {
    followers.forEach(
        (member, progress) -> {
          if (now - progress.lastActivityAt >= state.retryNanos(progress.unansweredRetries)) {
            if (progress.match < state.logSummary.lastIndex()) {
              progress.rewind();
              progress.unansweredRetries++;
              LogPosition base = state.logSummary.base();
              if (progress.awaitsSnapshot && progress.next > base.index()) {
                progress.lastActivityAt = now;
                shipTo(member, base, base.index());
              } else if (progress.next <= state.logSummary.lastIndex() && canShipTo(progress)) {
                ship(member, progress, now);
              } else {
                // The follower's snapshot should have reached the end of the log, but it may have
                // received an older one or none. Probe it, since nothing else would before the next
                // proposal.
                sendHeartbeat(member, progress, now);
              }
            } else if (progress.committed < state.committed()) {
              sendHeartbeat(member, progress, now);
            }
          }
        });
    handOver();
    releaseIfDiskStalled();
    handOverIfFull(now);
    continueHandOver(now);
    unblockFullFollowers(now);
    demandCatchUpIfStalled(now);
  }

  /**
   * Whether a majority has space for new data. Silent members count unless some member is known to
   * be full, so that a slow disk is not mistaken for a full one.
   *
   * @param own whether this member has space
   */
  boolean quorumHasSpace(boolean own) {
    VoterConfiguration membership = state.logSummary.membership();
    boolean all = own;
    for (GroupMemberId voter : membership.voters()) {
      FollowerProgress progress = followers.get(voter);
      all &= progress == null || progress.hasSpace;
    }
    return all || membership.majority(voter -> acceptsWrites(voter, own));
  }

  private boolean acceptsWrites(GroupMemberId voter, boolean own) {
    FollowerProgress progress = followers.get(voter);
    if (progress == null) {
      return own && voter.equals(state.self);
    }
    boolean silent =
        progress.match < state.logSummary.lastIndex()
            && state.now() - progress.awaitingSince >= state.timeoutNanos();
    return progress.hasSpace && !silent;
  }

  /**
   * Appends a barrier if a majority became full while entries that need space were in flight. Full
   * followers accept those only together with an entry that needs none, and can afford them since
   * no more are proposed. Without the barrier, deletes would wait behind them.
   */
  private void unblockFullFollowers(long now) {
    long last = state.logSummary.lastIndex();
    if (serving
        && state.committed() < last
        && unblockingBarrier != last
        && !quorumHasSpace(state.hasSpace())) {
      unblockingBarrier = last + 1;
      append(new ReplicatedLogEntry.Barrier(), now);
    }
  }

  /** Asks all lagging voters, even nearly full ones, to catch up if commits have stalled. */
  private void demandCatchUpIfStalled(long now) {
    long last = state.logSummary.lastIndex();
    if (state.committed() == last) {
      stalled = false;
    } else if (state.committed() == lastProgressIndex) {
      stalled |= now - lastProgressAt >= state.timeoutNanos();
    }
    if (state.committed() == last || state.committed() > lastProgressIndex) {
      lastProgressIndex = state.committed();
      lastProgressAt = now;
    }
    if (stalled) {
      for (GroupMemberId voter : state.logSummary.membership().voters()) {
        if (matchIndex(voter).orElse(last) < last) {
          state.send(voter, new LogReplicationMessage.Needed(epoch));
        }
      }
    }
  }

  /** Releases the lease if the local disk hangs and a majority has entries that it lacks. */
  private void releaseIfDiskStalled() {
    if (!released && state.isDiskStalled() && quorumIndex(0) > state.durable()) {
      released = true;
      state.effect(new ReplicatedLogAction.ReleaseLease(successor()));
    }
  }

  /**
   * Hands over to an up-to-date member with space if this one is full and a majority is not. Also
   * probes whether full members have space again.
   */
  private void handOverIfFull(long now) {
    hadSpaceAt = state.hasSpace() ? now : hadSpaceAt;
    boolean late = now - spaceProbeAt >= state.timeoutNanos();
    if (transferringForSpace && successor != null) {
      if (late) {
        // cancel: the successor is unresponsive, and the transfer blocks proposals
        onTransfer(state.self);
      }
    } else if (serving && successor == null && !(state.hasSpace() && quorumHasSpace(true))) {
      if (late) {
        spaceProbeAt = now;
        followers.forEach((member, progress) -> sendHeartbeat(member, progress, now));
      } else if (!state.hasSpace() && quorumHasSpace(false)) {
        successor(other -> reportedSpaceSince(other, spaceProbeAt))
            .ifPresent(
                to -> {
                  onTransfer(to);
                  transferringForSpace = true;
                });
      }
    }
  }

  /** Whether a member with space is likely to take over soon. */
  boolean isHandingOverForSpace() {
    return serving
        && state.now() - hadSpaceAt < MAX_SPACE_PROBES * state.timeoutNanos()
        && quorumHasSpace(false);
  }

  private static boolean reportedSpaceSince(FollowerProgress progress, long since) {
    return progress.hasSpace && progress.lastReplyAt > since;
  }

  /** Replies to a pre-vote request with a heartbeat. */
  void announceTo(GroupMemberId requester) {
    shipTo(requester, state.logSummary.last(), state.logSummary.lastIndex());
  }

  private Optional<String> refusal(ReplicatedLogEntry.Content content) {
    if (!serving) {
      return Optional.of("the new master is not serving yet");
    }
    if (successor != null) {
      return Optional.of("leadership is being handed over to another member");
    }
    if (!(content instanceof ReplicatedLogEntry.Members(VoterConfiguration membership))) {
      return Optional.empty();
    }
    if (state.logSummary.membershipIndex() > state.committed()) {
      return Optional.of("another membership change is in progress");
    }
    if (!membership.isSuccessorOf(state.logSummary.membership())) {
      return Optional.of("a membership changes by one voter at a time");
    }
    for (GroupMemberId voter : membership.voters()) {
      boolean known = state.logSummary.membership().voters().contains(voter);
      if (!known && matchIndex(voter).orElse(0L) + state.window() < state.logSummary.lastIndex()) {
        return Optional.of(
            voter + " lags behind: it must catch up as a learner before it can vote");
      }
    }
    return Optional.empty();
  }

  /** Sets the followers to the other voters and the learners. */
  private void updateFollowers(long now) {
    Set<GroupMemberId> wanted = new TreeSet<>(state.logSummary.membership().voters());
    wanted.addAll(learners);
    wanted.remove(state.self);
    followers.keySet().retainAll(wanted);
    long after = Math.max(state.logSummary.base().index(), state.logSummary.lastIndex() - 1);
    for (GroupMemberId member : wanted) {
      followers.computeIfAbsent(member, m -> new FollowerProgress(after, now));
    }
  }

  private void shipAll(long now) {
    followers.forEach((member, progress) -> ship(member, progress, now));
  }

  private void ship(GroupMemberId to, FollowerProgress progress, long now) {
    long base = state.logSummary.base().index();
    if (!canShipTo(progress)) {
      return;
    }
    if (progress.next <= base) {
      progress.lastActivityAt = now;
      progress.startAfter(base);
      progress.awaitsSnapshot = true;
      state.effect(new ReplicatedLogAction.ShipSnapshot(to, epoch));
      return;
    }
    long upTo = Math.min(state.logSummary.lastIndex(), progress.limit(state.window()));
    if (progress.next <= upTo && !progress.awaitsSnapshot) {
      long after = progress.next - 1;
      progress.lastActivityAt = now;
      progress.next = upTo + 1;
      shipTo(to, new LogPosition(state.logSummary.epochAt(after), after), upTo);
    }
  }

  /**
   * Whether the follower needs no snapshot, has space for one, or is needed for progress. A full
   * follower would otherwise pin a snapshot here until this disk fills up too.
   */
  private boolean canShipTo(FollowerProgress progress) {
    return progress.next > state.logSummary.base().index() || progress.hasSpace || stalled;
  }

  /** Sends an empty append with the last position and the commit index. */
  private void sendHeartbeat(GroupMemberId to, FollowerProgress progress, long now) {
    progress.lastActivityAt = now;
    shipTo(to, state.logSummary.last(), state.logSummary.lastIndex());
  }

  private void shipTo(GroupMemberId to, LogPosition after, long upTo) {
    state.effect(new ReplicatedLogAction.Ship(to, epoch, after, upTo, state.committed(), false));
  }

  /**
   * Commits the entries that are durable on a majority, once that includes the barrier. An entry of
   * an older epoch can be overwritten even if a majority has it.
   */
  private void advanceCommitIndex() {
    VoterConfiguration membership = state.logSummary.membership();
    long quorumIndex = quorumIndex(state.durable());
    if (quorumIndex >= barrier) {
      commit(quorumIndex);
    }
    if (!serving && state.committed() >= barrier) {
      serving = true;
      state.effect(new ReplicatedLogAction.Serve(epoch));
    }
    boolean removed = !membership.voters().contains(state.self);
    if (removed && !released && state.logSummary.membershipIndex() <= state.committed()) {
      released = true;
      state.effect(new ReplicatedLogAction.ReleaseLease(Optional.empty()));
    }
    handOver();
  }

  /**
   * Commits up to the index, and announces a newly committed membership at once. This master is
   * about to step down and close the lease's old view. If it then crashed, followers that know only
   * that view could not acquire the lease.
   */
  private void commit(long index) {
    long membershipIndex = state.logSummary.membershipIndex();
    boolean wasPending = state.committed() < membershipIndex;
    state.commit(index); // stops at the last entry that is durable here
    if (wasPending && membershipIndex <= state.committed()) {
      followers.forEach((member, progress) -> sendHeartbeat(member, progress, state.now()));
    }
  }

  /** The highest index on a majority of the voters, given this member's own index. */
  private long quorumIndex(long own) {
    Set<GroupMemberId> voters = state.logSummary.membership().voters();
    long[] matches = new long[voters.size()];
    int count = 0;
    for (GroupMemberId voter : voters) {
      matches[count++] = voter.equals(state.self) ? own : matchIndex(voter).orElse(0L);
    }
    Arrays.sort(matches);
    return matches[(matches.length - 1) / 2];
  }

  private void handOver() {
    GroupMemberId to = successor;
    long last = state.logSummary.lastIndex();
    if (to != null && !released && state.committed() == last && matchIndex(to).orElse(0L) == last) {
      released = true;
      state.effect(new ReplicatedLogAction.ReleaseLease(Optional.of(to)));
    }
  }
}
