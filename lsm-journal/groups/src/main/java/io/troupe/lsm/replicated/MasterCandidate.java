package io.troupe.lsm.replicated;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A candidate for master of an epoch. It collects promises from a majority, and then fetches the
 * most up-to-date log among them.
 *
 * <p>The group has no master meanwhile. A candidate that lags far therefore passes the lease to a
 * member that does not. A member that does not answer fetches is ignored, since any majority will
 * do.
 */
final class MasterCandidate {

  private static final int MAX_UNANSWERED = 2;

  private final ReplicatedLogState state;
  private final long epoch;
  private final long ownTicket;
  private final boolean leased;
  private final long startedAt;
  private boolean catchUpAnyway;
  private final Map<GroupMemberId, LogReplicationMessage.Promised> promises = new TreeMap<>();

  /** Members that did not send entries in time, because they are down or must send a snapshot. */
  private final Set<GroupMemberId> slow = new HashSet<>();

  private int unanswered;
  private boolean released;
  private boolean ownOnDisk;
  private @Nullable GroupMemberId source;
  private @Nullable GroupMemberId matchedMember;
  private long matchIndex; // this log matches that member's up to here
  private VoterConfiguration preparedMembership;
  private long fetchAfter;
  private long requestedAt;

  /**
   * Promises the epoch locally and sends the prepare requests.
   *
   * @param leased whether the candidate holds a lease that it could pass on
   * @param catchUpAnyway whether it keeps the lease for a while, however far it lags
   */
  MasterCandidate(
      ReplicatedLogState state, long epoch, boolean leased, boolean catchUpAnyway, long now) {
    this.state = state;
    this.leased = leased;
    this.catchUpAnyway = catchUpAnyway;
    this.startedAt = now;
    this.epoch = epoch;
    this.ownTicket = state.promise(epoch);
    this.requestedAt = now;
    this.preparedMembership = state.logSummary.membership();
    prepare();
  }

  long epoch() {
    return epoch;
  }

  void onPersisted(long ticket) {
    ownOnDisk |= ticket >= ownTicket;
  }

  void onPromised(GroupMemberId from, LogReplicationMessage.Promised promised) {
    promises.put(from, promised);
  }

  void onFetched(GroupMemberId from, LogReplicationMessage.Fetched fetched) {
    if (from.equals(source) && state.logSummary.contains(fetched.after())) {
      state.appendFromPeer(fetched.entries());
      answered(from);
      matchedMember = from;
      matchIndex = fetched.after().index() + fetched.entries().size();
    }
  }

  void onMismatch(GroupMemberId from, long tryAfter, long now) {
    if (from.equals(source) && tryAfter < fetchAfter) {
      answered(from);
      fetch(from, Math.max(tryAfter, state.logSummary.base().index()), now);
    }
  }

  private void answered(GroupMemberId from) {
    source = null;
    unanswered = 0;
    slow.remove(from);
  }

  /** Restarts fetching after a snapshot from any member was installed. */
  void onInstalled() {
    source = null;
    matchedMember = null;
  }

  void onTick(long now) {
    catchUpAnyway &= now - startedAt < state.timeoutNanos();
    if (now - requestedAt >= state.retryNanos()) {
      requestedAt = now;
      GroupMemberId silent = source;
      if (silent != null && ++unanswered >= MAX_UNANSWERED) {
        unanswered = 0;
        slow.add(silent);
        promises.remove(silent); // counts again if it repeats its promise
      }
      source = null;
      matchedMember = null;
      prepare();
    }
    if (state.isDiskStalled() && !promises.isEmpty()) {
      release(mostUpToDate(LogReplicationMessage.Promised::votes)); // only the local disk hangs
    }
  }

  /**
   * Takes the next step. Returns true once this log is as up to date as a majority's, so the member
   * may become master.
   */
  boolean isComplete(long now) {
    VoterConfiguration membership = state.logSummary.membership();
    // The candidate's own promise must be durable even if the majority does not need it. Otherwise
    // it could reuse the epoch after a crash.
    if (!ownOnDisk || !membership.majority(member -> hasPromised(member))) {
      prepareNew(membership);
      return false;
    }
    Optional<GroupMemberId> mostUpToDate =
        mostUpToDate(p -> true).filter(m -> isMoreUpToDate(last(m)));
    if (mostUpToDate.isEmpty()) {
      return true;
    }
    if (source == null && !tryHandOver()) {
      GroupMemberId from = mostUpToDate.get();
      long after =
          from.equals(matchedMember)
              ? matchIndex
              : Math.min(state.logSummary.lastIndex(), last(from).index());
      fetch(from, Math.max(after, state.logSummary.base().index()), now);
    }
    return false;
  }

  /**
   * Releases the lease, to an up-to-date voter if it knows one, when catching up would take long.
   * Returns whether it did.
   */
  private boolean tryHandOver() {
    if (catchUpAnyway) {
      return false;
    }
    Optional<GroupMemberId> complete =
        mostUpToDate(LogReplicationMessage.Promised::votes)
            .filter(m -> isMoreUpToDate(last(m)))
            .filter(
                m ->
                    !slow.isEmpty()
                        || last(m).index() - state.logSummary.lastIndex() > state.window());
    // A non-voter may know only former voters. It must not keep the lease from the current ones
    // while it waits for a snapshot.
    boolean isStuckNonVoter = !slow.isEmpty() && !state.isVoter();
    return (complete.isPresent() || isStuckNonVoter) && release(complete);
  }

  /** Releases the lease at most once. Returns whether this call did. */
  private boolean release(Optional<GroupMemberId> to) {
    boolean now = leased && !released;
    if (now) {
      released = true;
      state.effect(new ReplicatedLogAction.ReleaseLease(to));
    }
    return now;
  }

  private Optional<GroupMemberId> mostUpToDate(Predicate<LogReplicationMessage.Promised> eligible) {
    return promises.entrySet().stream()
        .filter(promise -> eligible.test(promise.getValue()))
        .max(Comparator.comparing(promise -> promise.getValue().last()))
        .map(Map.Entry::getKey);
  }

  private LogPosition last(GroupMemberId member) {
    return Objects.requireNonNull(promises.get(member)).last();
  }

  private boolean isMoreUpToDate(LogPosition last) {
    return last.compareTo(state.logSummary.last()) > 0;
  }

  private boolean hasPromised(GroupMemberId member) {
    return member.equals(state.self) ? ownOnDisk : promises.containsKey(member);
  }

  private void fetch(GroupMemberId from, long after, long now) {
    source = from;
    fetchAfter = after;
    requestedAt = now;
    state.send(
        from,
        new LogReplicationMessage.Fetch(
            epoch, new LogPosition(state.logSummary.epochAt(after), after)));
  }

  private void prepare() {
    preparedMembership = state.logSummary.membership();
    for (GroupMemberId member : preparedMembership.voters()) {
      if (!member.equals(state.self) && !promises.containsKey(member)) {
        state.send(member, new LogReplicationMessage.Prepare(epoch));
      }
    }
  }

  /** Repeats the prepare phase if the fetched entries changed the membership. */
  private void prepareNew(VoterConfiguration membership) {
    if (!membership.equals(preparedMembership)) {
      prepare();
    }
  }
}
