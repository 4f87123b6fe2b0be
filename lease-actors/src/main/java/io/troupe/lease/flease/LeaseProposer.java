package io.troupe.lease.flease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.actors.lease.PaxosBallot;
import io.troupe.lease.flease.LeaseSafetyRules.Rule;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Acquires, renews and releases the lease of one cell for this node.
 *
 * <p>The proposer becomes the holder only after it has counted a majority of votes in its own
 * round. From then on, {@link #held} depends only on the local clock.
 */
final class LeaseProposer {
  static final int MAX_MEMBERS = 63;
  private static final long NEVER = Long.MAX_VALUE;

  private final LeasedResourceId cell;
  private final NodeId self;
  private final long incarnation;
  private final LeaseTimingParameters timing;
  private final LeaseSafetyRules rules;
  private final LeaseExpiryChecker expiry;
  private final LeaseAcceptor acceptor;
  private final LeaseStateMachineOutputs effects;
  private final LeaseGroupMembership view;
  private final List<NodeId> members;
  private final int quorum;

  private long lastNumber = Long.MIN_VALUE + 1;
  private @Nullable LeasePaxosRound round;
  private @Nullable Lease held;
  private PaxosBallot heldIn = PaxosBallot.NONE;

  /** Whether the next renewal must be a full round, as when a participant has lost its vote. */
  private boolean needsFullRound;

  private boolean autoRenew;

  /**
   * Whether the holder has confirmed since the last grant that it is alive. A hung holder's lease
   * must be neither renewed nor acquired again.
   */
  private boolean confirmed;

  /** Whether a renewal or attempt became due before the holder confirmed. */
  private boolean awaitingConfirmation;

  private boolean replyPending;
  private long duration;
  private int attempt;
  private long nextTry = NEVER;

  LeaseProposer(
      LeasedResourceId cell,
      NodeId self,
      long incarnation,
      LeaseExpiryChecker expiry,
      LeaseAcceptor acceptor,
      LeaseGroupMembership view,
      LeaseStateMachineOutputs effects) {
    this.cell = cell;
    this.self = self;
    this.incarnation = incarnation;
    this.expiry = expiry;
    this.timing = expiry.timing();
    this.rules = expiry.rules();
    this.acceptor = acceptor;
    this.view = view;
    this.effects = effects;
    this.members = view.members().isEmpty() ? List.of(self) : view.members();
    this.quorum =
        rules.isEnabled(Rule.MAJORITY) ? members.size() / 2 + 1 : Math.max(1, members.size() / 2);
    if (!isMember(self, view)) {
      throw new IllegalArgumentException(
          "node " + self + " cannot hold lease " + cell + ": it is not a member of " + view);
    }
  }

  /** Whether the view is valid and includes the node. */
  static boolean isMember(NodeId self, LeaseGroupMembership view) {
    return view.members().isEmpty()
        || (view.members().contains(self)
            && view.members().size() <= MAX_MEMBERS
            && view.members().stream().distinct().count() == view.members().size());
  }

  LeaseGroupMembership view() {
    return view;
  }

  // ---- local requests

  /** Requests the lease, either once or with automatic renewal. */
  void acquire(long requestedDuration, boolean keep, long now) {
    duration = Math.min(requestedDuration, timing.maxLease());
    autoRenew |= keep;
    confirmed = true;
    awaitingConfirmation = false;
    replyPending = true;
    attempt = 0;
    if (round == null) {
      tryNow(now);
    }
  }

  /** Records that the holder is alive and still wants the lease. */
  void confirm(long now) {
    confirmed = true;
    if (awaitingConfirmation) {
      awaitingConfirmation = false;
      if (round == null) {
        tryNow(now);
      }
    }
  }

  boolean isAutoRenewing() {
    return autoRenew;
  }

  /**
   * Takes over the request of the previous incarnation's proposer. A holder is notified that its
   * lease is lost, and the lease is acquired again once the holder confirms. No release is sent to
   * peers, because the holder may still act for a moment.
   */
  void resumeFrom(LeaseProposer before, long now) {
    autoRenew = before.autoRenew;
    duration = before.duration;
    replyPending = before.replyPending;
    nextTry = autoRenew || replyPending ? now : NEVER;
    Lease lost = before.held;
    confirmed = lost == null;
    if (lost != null) {
      effects.emit(new LeaseEvent.Lost(cell, lost.epoch()));
    }
  }

  /** The lease, if this node holds it according to the local clock. */
  Optional<Lease> held(long now) {
    Lease lease = held;
    return lease != null && now < expiry.holderStopsAt(lease)
        ? Optional.of(lease)
        : Optional.empty();
  }

  boolean isIdle() {
    return round == null && held == null && !autoRenew && !replyPending;
  }

  /**
   * Releases the lease and cancels the request. Does nothing unless the lease of the given epoch is
   * held.
   */
  void release(MasterEpoch granted, Optional<NodeId> successor) {
    if (held != null && held.epoch().equals(granted)) {
      withdraw(successor);
    }
  }

  /** Releases the lease that is held or being proposed, and cancels the request. */
  void withdraw(Optional<NodeId> successor) {
    autoRenew = false;
    awaitingConfirmation = false;
    replyPending = false;
    nextTry = NEVER;
    LeasePaxosRound r = round;
    round = null;
    Lease lease = held;
    if (lease == null && r != null) {
      // Votes may be in flight. Peers should not wait for the expiry of a lease that has no holder.
      lease = r.proposal().filter(p -> p.holder().equals(self)).orElse(null);
    }
    if (rules.isEnabled(Rule.STOP_BEFORE_GIVING_BACK)) {
      held = null;
    }
    if (lease != null) {
      acceptor.onReleased(self, lease.epoch());
      broadcast(new LeaseMessage.GivenBack(cell, view.version(), lease.epoch(), successor));
    }
  }

  // ---- time

  long wakeAt() {
    long at = Math.min(nextTry, round == null ? NEVER : round.deadline());
    return held == null ? at : Math.min(at, expiry.holderStopsAt(held));
  }

  void tick(long now) {
    Lease lease = held;
    if (lease != null && held(now).isEmpty()) {
      lose(lease, now);
    }
    LeasePaxosRound r = round;
    if (r != null && now >= r.deadline()) {
      timedOut(r, now);
    }
    if (round == null && now >= nextTry) {
      if (autoRenew && !confirmed) {
        nextTry = NEVER;
        awaitingConfirmation = true;
      } else {
        tryNow(now);
      }
    }
  }

  /**
   * A holder repeats its request, so that late replies still count. A new round would discard them,
   * and add to the load that delays them.
   */
  private void timedOut(LeasePaxosRound r, long now) {
    r.repeatableRequest()
        .filter(_ -> held != null && autoRenew)
        .ifPresentOrElse(request -> send(r, request, now), () -> declined(r, now));
  }

  private void lose(Lease lease, long now) {
    held = null;
    LeasePaxosRound r = round;
    if (r != null && r.proposal().filter(lease::isSameAs).isPresent()) {
      // The epoch ended with the lease, and this round must not revive it.
      round = null;
    }
    effects.emit(new LeaseEvent.Lost(cell, lease.epoch()));
    if (autoRenew && round == null) {
      attempt = 0;
      nextTry = now;
    }
  }

  private void tryNow(long now) {
    nextTry = NEVER;
    Optional<Lease> lease = held(now);
    Optional<Lease> others = acceptor.heldByOther(self, now);
    if (lease.isPresent() && !needsFullRound) {
      renew(lease.get(), now);
    } else if (others.isPresent()) {
      heldBy(others.get(), now);
    } else {
      startFullRound(now);
    }
  }

  // ---- rounds

  /** Distant participants get time for a second exchange, in which TCP resends a lost packet. */
  private long phaseTimeout() {
    return timing.timeout() + 2 * effects.allowance(members);
  }

  /**
   * Makes up for the time that a full round takes. The mute period covers no more than the maximum.
   */
  private long leaseLength() {
    return Math.min(duration + 2 * effects.allowance(members), timing.maxLease());
  }

  private void renew(Lease lease, long now) {
    Lease longer = new Lease(self, lease.epoch(), Math.max(lease.until(), now + leaseLength()));
    LeasePaxosRound r = LeasePaxosRound.renewal(heldIn, now, members.size(), quorum, longer);
    round = r;
    LeaseMessage.Renew message = new LeaseMessage.Renew(cell, view.version(), r.ballot, longer);
    send(r, message, now);
    handleOwn(acceptor.renew(message, now), now);
  }

  private void startFullRound(long now) {
    needsFullRound = true; // its promises make the old ballot useless, even if it fails
    long number = rules.countBallots() ? lastNumber + 1 : Math.max(now, lastNumber + 1);
    lastNumber = number;
    PaxosBallot ballot =
        rules.isEnabled(Rule.OWN_BALLOTS)
            ? new PaxosBallot(number, self, incarnation)
            : new PaxosBallot(number, PaxosBallot.NONE.node(), 0);
    LeasePaxosRound r = LeasePaxosRound.full(ballot, now, members.size(), quorum);
    round = r;
    LeaseMessage.Prepare message = new LeaseMessage.Prepare(cell, view.version(), ballot, now);
    send(r, message, now);
    handleOwn(acceptor.prepare(self, message, isAlone(), now), now);
  }

  private void choose(LeasePaxosRound r, long now) {
    Optional<Lease> existing =
        r.highestUnexpiredLease(l -> expiry.isExpired(l, now) || !expiry.isPlausible(l, now));
    if (existing.isPresent()
        && !existing.get().holder().equals(self)
        && rules.isEnabled(Rule.ADOPT)) {
      if (expiry.isValid(existing.get(), now)) {
        // The lease may lack a majority. Proposing it settles whether it is held.
        propose(r, existing.get(), now);
      } else {
        // In grace only the old holder could be proposed, and no participant would vote for that
        // lease.
        round = null;
        heldBy(existing.get(), now);
      }
      return;
    }
    Optional<Lease> ownLease = held(now);
    MasterEpoch epoch = ownLease.isPresent() ? ownLease.get().epoch() : nextEpoch(r, now);
    propose(r, new Lease(self, epoch, r.began + leaseLength()), now);
  }

  /**
   * Returns an epoch above all that a majority remembers. It is at least the current time, and so
   * also above all forgotten epochs.
   */
  private MasterEpoch nextEpoch(LeasePaxosRound r, long now) {
    if (!rules.isEnabled(Rule.RAISE_EPOCH)) {
      return new MasterEpoch(Math.max(r.epoch().number(), 1));
    }
    return new MasterEpoch(
        Math.max(Math.max(r.epoch().number(), acceptor.epoch().number()) + 1, now));
  }

  private void propose(LeasePaxosRound r, Lease lease, long now) {
    r.propose(lease);
    LeaseMessage.Accept message =
        new LeaseMessage.Accept(cell, view.version(), r.ballot, r.began, lease);
    send(r, message, now);
    handleOwn(acceptor.accept(message, isAlone(), now), now);
  }

  private void won(LeasePaxosRound r, Lease lease, long now) {
    round = null;
    if (!lease.holder().equals(self)) {
      acceptor.learn(lease, now);
      broadcast(new LeaseMessage.Learn(cell, view.version(), lease));
      heldBy(lease, now);
      return;
    }
    if (now >= expiry.holderStopsAt(lease)) {
      failed(now);
      return;
    }
    boolean isNewLease = held == null || !held.isSameAs(lease);
    held = lease;
    heldIn = r.ballot;
    needsFullRound &= r.phase() == LeasePaxosRound.Phase.RENEW;
    attempt = 0;
    if (isNewLease) {
      acceptor.learn(lease, now);
      broadcast(new LeaseMessage.Learn(cell, view.version(), lease));
    }
    replyPending = false;
    confirmed = false;
    effects.emit(new LeaseEvent.Granted(cell, lease.epoch(), lease.until() - timing.drift()));
    nextTry = autoRenew ? renewAt(lease, now) : NEVER;
  }

  /**
   * Picks a time between 1/2 and 5/8 of the usable duration, so that cells acquired together drift
   * apart. A distant holder starts early enough for a rejected renewal and a full round, with one
   * exchange to spare.
   */
  private long renewAt(Lease lease, long now) {
    long usable = lease.until() - timing.drift() - now;
    long latest = Math.max(usable / 8, usable - 4 * effects.allowance(members));
    return now + Math.min(usable / 2 + effects.random(usable / 8 + 1), latest);
  }

  private void heldBy(Lease lease, long now) {
    refused("held by node " + lease.holder(), expiry.expiredAt(lease), now);
  }

  private void failed(long now) {
    attempt++;
    if (attempt > timing.retries() && !autoRenew) {
      refused(
          "no majority of the nodes that vote on the lease answers",
          now + timing.maxLease() / 4,
          now);
      return;
    }
    if (replyPending && attempt > timing.retries()) {
      replyPending = false;
      effects.emit(
          new LeaseEvent.Refused(
              cell,
              "no majority of the nodes that vote on the lease answers",
              now + timing.maxLease() / 4));
    }
    // A holder has no competitor to back off from, and little time left.
    long maxDelay =
        held != null ? timing.timeout() / 4 + 1 : timing.timeout() << Math.min(attempt, 3);
    nextTry = now + 1 + effects.random(Math.min(maxDelay, timing.maxLease() / 2));
  }

  private void refused(String reason, long retryAt, long now) {
    if (replyPending) {
      replyPending = false;
      effects.emit(new LeaseEvent.Refused(cell, reason, retryAt));
    }
    attempt = 0;
    nextTry = autoRenew ? Math.max(retryAt, now + 1) + effects.random(timing.timeout()) : NEVER;
  }

  // ---- replies

  private void handleOwn(Optional<LeaseMessage> reply, long now) {
    if (reply.isPresent()) {
      handle(self, reply.get(), now);
    }
  }

  void handle(NodeId from, LeaseMessage reply, long now) {
    LeasePaxosRound r = round;
    int member = members.indexOf(from);
    // Also after the round was won: a participant without the vote could not use a crash notice.
    needsFullRound |=
        (reply instanceof LeaseMessage.Forgotten f && f.ballot().equals(heldIn))
            || (reply instanceof LeaseMessage.Outbid o && o.ballot().equals(heldIn));
    if (r == null || member < 0) {
      return;
    }
    switch (reply) {
      case LeaseMessage.Promise m -> {
        if (r.phase() == LeasePaxosRound.Phase.PREPARE
            && m.ballot().equals(r.ballot)
            && r.recordPromise(member, m)) {
          choose(r, now);
        }
      }
      case LeaseMessage.Accepted m -> {
        Lease lease = r.proposal().orElse(null);
        if (lease != null
            && m.ballot().equals(r.ballot)
            && m.until() == lease.until()
            && r.recordAgreement(member)) {
          won(r, lease, now);
        }
      }
      case LeaseMessage.Outbid m -> {
        lastNumber = Math.max(lastNumber, m.promised().number());
        if (m.ballot().equals(r.ballot) && r.recordRejection(member)) {
          declined(r, now);
        }
      }
      case LeaseMessage.Forgotten m -> {
        if (r.phase() == LeasePaxosRound.Phase.RENEW
            && m.ballot().equals(r.ballot)
            && r.recordRejection(member)) {
          declined(r, now);
        }
      }
      case LeaseMessage.Held m -> {
        if (r.phase() == LeasePaxosRound.Phase.PREPARE && m.ballot().equals(r.ballot)) {
          acceptor.learn(m.lease(), now);
          round = null;
          if (autoRenew && acceptor.isReleased(m.lease())) {
            nextTry = now + timing.timeout() / 4; // the sender has yet to learn of the release
          } else if (expiry.isPlausible(m.lease(), now)) {
            heldBy(m.lease(), now);
          } else {
            failed(now);
          }
        }
      }
      case LeaseMessage.WrongView m -> {
        if (m.ballot().equals(r.ballot)) {
          outdated(m.view());
        }
      }
      case LeaseMessage.Prepare m -> {}
      case LeaseMessage.Accept m -> {}
      case LeaseMessage.Renew m -> {}
      case LeaseMessage.Learn m -> {}
      case LeaseMessage.GivenBack m -> {}
    }
  }

  private void declined(LeasePaxosRound r, long now) {
    round = null;
    if (r.phase() == LeasePaxosRound.Phase.RENEW) {
      startFullRound(now);
    } else {
      failed(now);
    }
  }

  /** Stops immediately because a newer view exists. */
  void outdated(long newer) {
    if (replyPending || autoRenew) {
      effects.emit(new LeaseEvent.Outdated(cell, newer));
    }
    end();
  }

  /** Permanently ends the lease and any request for it. */
  void end() {
    Lease lease = held;
    withdraw(Optional.empty());
    held = null;
    if (lease != null) {
      effects.emit(new LeaseEvent.Lost(cell, lease.epoch()));
    }
  }

  /** Handles the release of the lease before its expiry. */
  void onReleased(Optional<NodeId> successor, long now) {
    if (autoRenew && held == null && round == null) {
      boolean named = successor.filter(self::equals).isPresent();
      long wait = named ? 0 : effects.random(timing.timeout() / 4 + 1);
      // Give the named successor a head start of one round.
      long headStart = 2 * timing.timeout() + effects.allowance(members);
      nextTry = now + wait + (named || successor.isEmpty() ? 0 : headStart);
    }
  }

  private boolean isAlone() {
    return view.isAlone();
  }

  private void send(LeasePaxosRound r, LeaseMessage request, long now) {
    r.sent(request, now + phaseTimeout());
    broadcast(request);
  }

  private void broadcast(LeaseMessage message) {
    for (NodeId member : members) {
      if (!member.equals(self)) {
        effects.send(member, message);
      }
    }
  }
}
