package io.troupe.sharding.group;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseReply;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/**
 * Decides when a member requests the lease of its group's cell, in which view, and when its log
 * becomes master. Pure: timestamped events go in, ordered effects come out.
 *
 * <p>The cell's view is the newest membership that this member knows to be committed. On learning
 * of one, a member releases the lease and asks the new members to close all earlier views. It
 * requests the lease again once a majority has done so and the expiries that it returned have
 * passed. {@link io.troupe.sharding.group} explains why that is safe.
 *
 * <p>A member may close the old view and fail before any other learns that the new membership is
 * committed. No member can then get the lease, so one leads the log without it: it serves no
 * clients, but determines what is committed.
 */
final class MasterElection {
  /** A member that released the lease waits this long, so that others can acquire it. */
  static final Duration REACQUIRE_DELAY = Duration.ofSeconds(1);

  /**
   * After a membership change, followers wait this long, so that the previous master goes first.
   */
  private static final Duration FOLLOWER_DELAY = Duration.ofSeconds(1);

  /** Members learn of a new group up to a heartbeat apart. */
  static final Duration FIRST_MASTER_DELAY = Duration.ofSeconds(2);

  private static final Duration CLOSE_RETRY_INTERVAL = Duration.ofMillis(500);

  /**
   * The delay before leading without a lease. Up to the same is added as jitter, since other
   * members may do it too.
   */
  private static final Duration SEARCH_DELAY = Duration.ofSeconds(1);

  /** The time limit for leading without a lease. */
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(3);

  /**
   * How often a member that waits for the lease repeats its request, which may have been lost, or
   * forgotten in a restart of the lease actor.
   */
  private static final Duration CONFIRM_INTERVAL = Duration.ofSeconds(5);

  /** An expiry further ahead is requested again, since it may come from a wrong clock. */
  private static final Duration MAX_CLOSE_WAIT = Duration.ofSeconds(30);

  /** A larger backward step means that the clock was set. */
  private static final Duration CLOCK_STEP_THRESHOLD = Duration.ofSeconds(1);

  /** An action to perform, in order. */
  sealed interface Effect {
    /** Acquire and renew the lease in this view instead of any other. */
    record Hold(LeaseGroupMembership view) implements Effect {}

    /** Confirm that the member is alive and wants the lease that it holds or waits for. */
    record Confirm() implements Effect {}

    /** Release the lease of the epoch; the successor may try first. */
    record Release(MasterEpoch epoch, Optional<NodeId> successor) implements Effect {}

    /** Release any lease and cancel the request. */
    record Withdraw() implements Effect {}

    /** Ask a node to close all views up to the given one. */
    record Close(NodeId node, long view) implements Effect {}

    /** Make the log become master. */
    record Lead() implements Effect {}

    /** Make the log determine what is committed, unless there is a master. */
    record SearchForMaster() implements Effect {}

    /** Make the log step down. */
    record Follow() implements Effect {}
  }

  /**
   * The member's current state.
   *
   * @param votes whether it is a voter in its newest membership, committed or not; a non-voter's
   *     search would only disrupt the group
   * @param hasMasterContact whether it recently received entries or a snapshot
   * @param diskStalled whether its disk hangs, so that another member should be master
   * @param successor the member best suited to take over, if this one is master
   */
  record MemberState(
      boolean votes, boolean hasMasterContact, boolean diskStalled, Optional<NodeId> successor) {}

  private final NodeId self;

  /** Returns a random number in [0, bound). */
  private final LongUnaryOperator random;

  private LeaseGroupMembership view = LeaseGroupMembership.ALONE;
  private boolean viewStarted;
  private boolean defersFirstRequest;

  /**
   * The members that have closed the earlier views, with the times by which their leases expire.
   */
  private final Map<NodeId, Instant> closed = new HashMap<>();

  private Instant closeAt = Instant.MAX;
  private Instant holdAt = Instant.MAX;
  private Instant searchAt = Instant.MAX;
  private Instant confirmAt = Instant.MAX;
  private Instant latest = Instant.EPOCH;
  private MemberState member = new MemberState(false, false, false, Optional.empty());
  private boolean searching;
  private NetworkDistance distance = NetworkDistance.LOCAL;
  private MasterEpoch leaseEpoch = MasterEpoch.NONE;
  private Instant leasedUntil = Instant.MIN;

  /**
   * The last lease that was released or lost. A late renewal of it must be ignored: its end would
   * never be reported, and two masters would keep deposing each other. Compared for equality, since
   * epochs can decrease if clocks were ahead and the nodes that remember are gone.
   */
  private MasterEpoch pastEpoch = MasterEpoch.NONE;

  private long logEpoch;

  MasterElection(NodeId self, LongUnaryOperator random) {
    this.self = self;
    this.random = random;
  }

  /** Lets another member go first in the first view. */
  void deferFirstRequest() {
    defersFirstRequest = true;
  }

  /** Sets the distance to the other members, by which the waits for them grow. */
  void setDistance(NetworkDistance toFarthest) {
    distance = toFarthest;
  }

  /** Whether this member may act, and until when. */
  GroupMasterLease mastership() {
    return logEpoch == 0
        ? GroupMasterLease.NONE
        : new GroupMasterLease(new MasterEpoch(logEpoch), leasedUntil);
  }

  /**
   * Whether the lease is held or requested in that membership's view; false while earlier views are
   * being closed.
   */
  boolean isActiveView(int membership) {
    return viewStarted && view.version() == membership;
  }

  /** Whether that membership, or a newer one, is known to be committed. */
  boolean knows(int membership) {
    return membership <= view.version();
  }

  /** Releases the lease and resets the state, because the member has stopped. */
  List<Effect> reset() {
    List<Effect> effects = new ArrayList<>();
    if (isHeld()) {
      release(Optional.empty(), effects);
    }
    effects.add(new Effect.Withdraw());
    view = LeaseGroupMembership.ALONE;
    viewStarted = false;
    searching = false;
    logEpoch = 0;
    closeAt = Instant.MAX;
    holdAt = Instant.MAX;
    searchAt = Instant.MAX;
    confirmAt = Instant.MAX;
    return effects;
  }

  private boolean isHeld() {
    return !leaseEpoch.equals(MasterEpoch.NONE);
  }

  /**
   * Handles a committed membership.
   *
   * @param number the membership's number; ignored unless newer than the known one
   */
  List<Effect> onMembershipCommitted(int number, List<NodeId> members, Instant now) {
    List<Effect> effects = new ArrayList<>();
    if (number <= view.version()) {
      return effects;
    }
    boolean first = view.version() == 0 || isHeld();
    if (isHeld()) {
      release(Optional.empty(), effects);
    } else if (searching) {
      effects.add(new Effect.Follow());
    }
    effects.add(new Effect.Withdraw());
    view = new LeaseGroupMembership(number, members);
    viewStarted = false;
    searching = false;
    closed.clear();
    holdAt = Instant.MAX;
    searchAt = Instant.MAX;
    confirmAt = Instant.MAX;
    closeAt = Instant.MAX;
    if (members.contains(self)) {
      if (number == 1 && defersFirstRequest) {
        defersFirstRequest = false;
        viewStarted = true;
        holdAt = now.plus(distance.extend(FIRST_MASTER_DELAY, 2));
      } else if (number == 1) {
        startView(effects, now); // there is no earlier view to close
      } else if (first) {
        close(effects, now);
      } else {
        closeAt = now.plus(distance.extend(FOLLOWER_DELAY, 2));
      }
    }
    return effects;
  }

  private void startView(List<Effect> effects, Instant now) {
    viewStarted = true;
    closeAt = Instant.MAX;
    hold(effects, now);
  }

  private void hold(List<Effect> effects, Instant now) {
    holdAt = Instant.MAX;
    confirmAt = now.plus(CONFIRM_INTERVAL);
    effects.add(new Effect.Hold(view));
  }

  /** Advances time. Must be called several times a second. */
  List<Effect> tick(MemberState memberState, Instant now) {
    member = memberState;
    List<Effect> effects = new ArrayList<>();
    if (now.isBefore(latest.minus(CLOCK_STEP_THRESHOLD))) {
      onClockSetBack(effects, now);
    }
    latest = now;
    if (!now.isBefore(closeAt)) {
      close(effects, now);
    }
    if (!now.isBefore(holdAt) && !member.diskStalled()) {
      hold(effects, now);
    }
    if (viewStarted
        && !searching
        && !now.isBefore(confirmAt)
        && (isHeld() || !member.diskStalled())) {
      // A holder with a stalled disk still confirms; it hands over once a successor is available.
      confirmAt = now.plus(CONFIRM_INTERVAL);
      effects.add(new Effect.Confirm());
    }
    boolean votes = member.votes();
    if (member.hasMasterContact() && !searching) {
      searchAt = Instant.MAX; // the master will send what is committed
    } else if (votes && !view.members().contains(self)) {
      scheduleSearch(now); // its committed membership is stale, perhaps on all reachable members
    }
    if (!now.isBefore(searchAt)) {
      if (searching) {
        endSearch(effects, now);
      } else if (!votes) {
        searchAt = Instant.MAX;
      } else {
        searching = true;
        searchAt = now.plus(distance.extend(SEARCH_TIMEOUT, 4));
        effects.add(new Effect.SearchForMaster());
      }
    }
    return effects;
  }

  /**
   * Handles a backward clock step: scheduled actions become due, reported expiries are requested
   * again, and the lease is released because it would seem valid for too long.
   */
  private void onClockSetBack(List<Effect> effects, Instant now) {
    if (isHeld()) {
      release(Optional.empty(), effects);
      holdAt = now;
    }
    closed.clear();
    closeAt = dueNow(closeAt, now);
    holdAt = dueNow(holdAt, now);
    searchAt = dueNow(searchAt, now);
    confirmAt = dueNow(confirmAt, now);
  }

  private static Instant dueNow(Instant at, Instant now) {
    return at.equals(Instant.MAX) ? at : now;
  }

  private void close(List<Effect> effects, Instant now) {
    closeAt = now.plus(CLOSE_RETRY_INTERVAL);
    if (2 * closed.size() > view.members().size()) {
      // Any majority will do. A member that has just restarted reports a much later time.
      Instant free = closed.values().stream().sorted().toList().get(view.members().size() / 2);
      if (now.isAfter(free)) {
        startView(effects, now);
      } else if (free.isBefore(now.plus(MAX_CLOSE_WAIT))) {
        closeAt = free.plusMillis(1);
      } else {
        // These expiries may come from a wrong clock, so the next attempt requests them again.
        closed.values().removeIf(expiry -> !expiry.isBefore(now.plus(MAX_CLOSE_WAIT)));
      }
      return;
    }
    for (NodeId member : view.members()) {
      if (!closed.containsKey(member)) {
        effects.add(new Effect.Close(member, view.version() - 1));
      }
    }
  }

  /** Records that a participant has closed the earlier views. */
  List<Effect> onViewClosed(LeaseReply.Closed answer, Instant now) {
    boolean counts =
        !viewStarted
            && answer.view() == view.version() - 1
            && view.members().contains(answer.node())
            && !closed.containsKey(answer.node());
    if (!counts) {
      return List.of();
    }
    closed.put(answer.node(), answer.freeAt());
    List<Effect> effects = new ArrayList<>();
    if (2 * closed.size() > view.members().size()) {
      close(effects, now);
    }
    return effects;
  }

  /**
   * Handles a reply from the local lease participant.
   *
   * @param requestedView the view of the request, since replies may be late
   */
  List<Effect> onLeaseReply(long requestedView, LeaseReply reply, Instant now) {
    List<Effect> effects = new ArrayList<>();
    if (!viewStarted || requestedView != view.version()) {
      return effects;
    }
    switch (reply) {
      case LeaseReply.Granted granted when granted.epoch().equals(pastEpoch) -> {}
      case LeaseReply.Granted granted -> {
        boolean won = !granted.epoch().equals(leaseEpoch);
        leaseEpoch = granted.epoch();
        leasedUntil = granted.until();
        Duration untilConfirmation =
            Duration.between(now, granted.until()).multipliedBy(3).dividedBy(8);
        // A distant holder renews earlier.
        confirmAt = now.plus(untilConfirmation).minus(distance.extend(Duration.ZERO, 2));
        searchAt = Instant.MAX;
        searching = false;
        if (won) {
          // Other masters may have served since this log last led, so it must recover again.
          effects.add(new Effect.Follow());
          effects.add(new Effect.Lead());
        }
      }
      case LeaseReply.Lost lost when lost.epoch().equals(MasterEpoch.NONE) -> {
        // The lease actor does not know this request.
        if (isHeld()) {
          stop(effects);
        }
        holdAt = holdAt.equals(Instant.MAX) && !searching ? now : holdAt;
      }
      case LeaseReply.Lost lost -> {
        if (lost.epoch().equals(leaseEpoch)) {
          stop(effects);
        }
        confirmAt = now;
      }
      case LeaseReply.Wanted wanted -> effects.addAll(stepDown(member.successor(), now));
      case LeaseReply.Outdated outdated -> {
        if (isHeld()) {
          stop(effects);
        }
        scheduleSearch(now);
      }
      case LeaseReply.Refused refused -> {}
      case LeaseReply.Closed answer -> {}
    }
    return effects;
  }

  private void scheduleSearch(Instant now) {
    if (searchAt.equals(Instant.MAX)) {
      searchAt = now.plus(SEARCH_DELAY).plusMillis(random.applyAsLong(SEARCH_DELAY.toMillis()));
    }
  }

  /** Stops serving, then releases the lease, and requests it again after a delay. */
  List<Effect> stepDown(Optional<NodeId> successor, Instant now) {
    List<Effect> effects = new ArrayList<>();
    if (isHeld()) {
      release(successor, effects);
      holdAt = now.plus(distance.extend(REACQUIRE_DELAY, 2));
      confirmAt = Instant.MAX;
    } else if (searching) {
      endSearch(effects, now);
    }
    return effects;
  }

  private void release(Optional<NodeId> successor, List<Effect> effects) {
    MasterEpoch held = leaseEpoch;
    stop(effects);
    effects.add(new Effect.Release(held, successor));
  }

  private void stop(List<Effect> effects) {
    pastEpoch = leaseEpoch;
    leaseEpoch = MasterEpoch.NONE;
    leasedUntil = Instant.MIN;
    effects.add(new Effect.Follow());
  }

  /** Records that the log has become master in the epoch and has all committed entries. */
  List<Effect> onLogServing(long epoch, Instant now) {
    logEpoch = epoch;
    List<Effect> effects = new ArrayList<>();
    if (searching) {
      endSearch(effects, now);
    }
    return effects;
  }

  /** Ends the search and requests the lease again, since the view may not be closed after all. */
  private void endSearch(List<Effect> effects, Instant now) {
    searching = false;
    searchAt = Instant.MAX;
    effects.add(new Effect.Follow());
    if (viewStarted) {
      hold(effects, now);
    }
  }

  /** Records that the log has stepped down. */
  void onLogStoppedServing() {
    logEpoch = 0;
  }

  @Override
  public String toString() {
    return (viewStarted ? "in " : "before ")
        + view
        + (isHeld() ? ", leased until " + leasedUntil : "")
        + (searching ? ", finding out what is committed" : "");
  }
}
