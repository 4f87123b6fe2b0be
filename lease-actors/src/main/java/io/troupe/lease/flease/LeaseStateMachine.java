package io.troupe.lease.flease;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * All lease cells of one incarnation of a node. Single-threaded and deterministic: the caller
 * supplies the random seed and the time, in microseconds of the node's clock.
 *
 * <p>Outgoing messages are queued per node until {@link #flush}. A small backward step of the clock
 * is ignored. A step larger than the drift allows is treated as a restart: the participant drops
 * its promises and votes and observes the full mute period.
 */
public final class LeaseStateMachine {
  private static final long TICK = 5_000;
  private static final int SLOTS = 4096;

  private final NodeId self;
  private long incarnation;
  private final LeaseTimingParameters timing;
  private final LeaseSafetyRules rules;
  private final LeaseExpiryChecker expiry;
  private final LeaseResourceLimits limits;
  private final LeaseMessageOutbox outgoing;
  private final LeaseStateMachineOutputs effects;
  private final SplittableRandom random;
  private TimerWheel wheel;
  private Function<List<NodeId>, NetworkDistance> distances = nodes -> NetworkDistance.LOCAL;
  private final Map<LeasedResourceId, LeaseParticipantState> cells = new HashMap<>();
  private final LinkedHashMap<LeasedResourceId, BufferedMessage> unopened = new LinkedHashMap<>();

  /**
   * The mute watermark for newly opened cells. State lost by a restart or eviction cannot affect
   * rounds that began at or after this time.
   */
  private long muteUntil;

  private long now;

  private record BufferedMessage(NodeId from, LeaseMessage message, long since) {}

  /**
   * Creates a node without open cells.
   *
   * @param incarnation a random number that identifies this run of the node
   * @param events receives the events for this node
   */
  public LeaseStateMachine(
      NodeId self,
      long incarnation,
      LeaseTimingParameters timing,
      LeaseResourceLimits limits,
      Consumer<LeaseEvent> events,
      long now) {
    this(self, incarnation, timing, limits, LeaseSafetyRules.ALL, events, now);
  }

  LeaseStateMachine(
      NodeId self,
      long incarnation,
      LeaseTimingParameters timing,
      LeaseResourceLimits limits,
      LeaseSafetyRules rules,
      Consumer<LeaseEvent> events,
      long now) {
    this.self = self;
    this.incarnation = incarnation;
    this.timing = timing;
    this.limits = limits;
    this.rules = rules;
    this.expiry = new LeaseExpiryChecker(timing, rules);
    this.now = now;
    this.wheel = new TimerWheel(TICK, SLOTS, now);
    this.outgoing = new LeaseMessageOutbox(limits);
    this.muteUntil =
        rules.isEnabled(LeaseSafetyRules.Rule.MUTE_AFTER_RESTART)
            ? now + timing.mutePeriod()
            : Long.MIN_VALUE;
    this.random = new SplittableRandom(incarnation);
    this.effects =
        new LeaseStateMachineOutputs() {
          @Override
          public void send(NodeId to, LeaseMessage message) {
            outgoing.add(to, message);
          }

          @Override
          public void emit(LeaseEvent event) {
            events.accept(event);
          }

          @Override
          public long random(long bound) {
            return random.nextLong(Math.max(1, bound));
          }

          @Override
          public long allowance(List<NodeId> nodes) {
            return distances.apply(nodes).allowance().toNanos() / 1000;
          }
        };
  }

  // ---- local requests

  /**
   * Sets the source of the distance to a cell's participants, which lengthens its rounds and
   * leases.
   */
  public void setDistances(Function<List<NodeId>, NetworkDistance> toFarthest) {
    distances = toFarthest;
  }

  /**
   * Makes this node a participant in a cell, starting from the cell's durable state.
   *
   * @param view all older views are durably closed
   * @param epoch the highest epoch that this node has persisted for the cell
   * @return false if too many cells are open
   */
  public boolean open(LeasedResourceId id, long view, MasterEpoch epoch, long at) {
    advanceTo(at);
    if (cells.containsKey(id)) {
      return true;
    }
    if (cells.size() >= limits.cells()) {
      return false;
    }
    LeaseParticipantState cell =
        new LeaseParticipantState(id, new LeaseAcceptor(id, expiry, view, epoch, muteUntil, now));
    cells.put(id, cell);
    BufferedMessage first = unopened.remove(id);
    if (first != null) {
      receive(cell, first.from(), first.message());
    }
    schedule(cell);
    return true;
  }

  /**
   * Requests the lease of an open cell, or renews it if this node holds it.
   *
   * @param duration the requested duration, capped at the maximum
   * @param autoRenew whether to acquire the lease when it is free and renew it until {@link
   *     #release}
   */
  public void acquire(
      LeasedResourceId id, LeaseGroupMembership view, long duration, boolean autoRenew, long at) {
    advanceTo(at);
    LeaseParticipantState cell = cells.get(id);
    if (cell == null) {
      effects.emit(new LeaseEvent.Refused(id, "this node has not loaded the lease's state", now));
      return;
    }
    if (!LeaseProposer.isMember(self, view)) {
      effects.emit(new LeaseEvent.Refused(id, "node " + self + " is not a member of " + view, now));
      return;
    }
    if (view.version() < cell.acceptor.view()) {
      effects.emit(new LeaseEvent.Outdated(id, cell.acceptor.view()));
      return;
    }
    LeaseProposer p = cell.proposer;
    if (p == null || !p.view().equals(view)) {
      if (p != null) {
        p.end();
      }
      p = new LeaseProposer(id, self, incarnation, expiry, cell.acceptor, view, effects);
      cell.proposer = p;
    }
    p.acquire(duration, autoRenew, now);
    schedule(cell);
  }

  /**
   * Confirms that the holder of an automatically renewed lease is alive and still wants it.
   * Required after each grant, or the lease is neither renewed nor acquired again.
   *
   * @return false if this node knows of no request with automatic renewal
   */
  public boolean confirm(LeasedResourceId id, long at) {
    advanceTo(at);
    LeaseParticipantState cell = cells.get(id);
    if (cell == null || cell.proposer == null || !cell.proposer.isAutoRenewing()) {
      return false;
    }
    cell.proposer.confirm(now);
    schedule(cell);
    return true;
  }

  /** Releases the lease of the given epoch immediately. The successor may try first. */
  public void release(LeasedResourceId id, MasterEpoch epoch, Optional<NodeId> successor, long at) {
    advanceTo(at);
    LeaseParticipantState cell = cells.get(id);
    if (cell != null && cell.proposer != null) {
      cell.proposer.release(epoch, successor);
      schedule(cell);
    }
  }

  /** Releases the lease if it is held, and cancels the request for it. */
  public void withdraw(LeasedResourceId id, long at) {
    advanceTo(at);
    LeaseParticipantState cell = cells.get(id);
    if (cell != null && cell.proposer != null) {
      cell.proposer.withdraw(Optional.empty());
      schedule(cell);
    }
  }

  /**
   * Closes a view of a cell and all earlier ones. This node no longer holds or votes for leases in
   * them, provided that the caller passes the new view to each later {@link #open}.
   *
   * @return the time at which, by any clock, all leases that this node voted for have expired and
   *     clock-based epochs exceed theirs. A coordinator may start the next view once no majority of
   *     the old one remains open and the latest of these times has passed
   */
  public long close(LeasedResourceId id, long view, long at) {
    advanceTo(at);
    LeaseParticipantState cell = cells.get(id);
    // An epoch may be one drift ahead, the next proposer's clock one behind, the coordinator's own
    // one ahead, and this one behind.
    long epochsPassed = now + 4 * timing.drift();
    if (cell == null) {
      return Math.max(epochsPassed, muteUntil);
    }
    LeaseProposer p = cell.proposer;
    if (p != null && p.view().version() <= view) {
      p.outdated(view + 1);
      cell.proposer = null;
    }
    long free = cell.acceptor.close(view, now);
    schedule(cell);
    return Math.max(free + timing.drift() + 1, epochsPassed);
  }

  /** The lease if this node holds it by its clock. */
  public Optional<Lease> held(LeasedResourceId id, long at) {
    LeaseParticipantState cell = cells.get(id);
    return cell == null || cell.proposer == null
        ? Optional.empty()
        : cell.proposer.held(Math.max(now, at));
  }

  // ---- messages and time

  /** Handles messages from another node. */
  public void receive(NodeId from, List<LeaseMessage> messages, long at) {
    advanceTo(at);
    for (LeaseMessage m : messages) {
      LeaseParticipantState cell = cells.get(m.cell());
      if (cell != null) {
        receive(cell, from, m);
        schedule(cell);
      } else {
        bufferUntilOpened(from, m);
      }
    }
  }

  /**
   * Releases the leases that an incarnation has won, on its behalf. The caller must have proof that
   * its process has exited.
   *
   * @return its node, if this participant has voted for one of those leases
   */
  public Optional<NodeId> onProcessExited(long exited, long at) {
    advanceTo(at);
    Optional<NodeId> node = Optional.empty();
    for (LeaseParticipantState cell : cells.values()) {
      Lease lease = cell.acceptor.voteFor(exited).orElse(null);
      if (lease != null) {
        node = Optional.of(lease.holder());
        receive(
            cell,
            lease.holder(),
            new LeaseMessage.GivenBack(
                cell.id, cell.acceptor.view(), lease.epoch(), Optional.empty()));
        schedule(cell);
      }
    }
    return node;
  }

  /** Advances time and runs the timers that are due. */
  public void tick(long at) {
    advanceTo(at);
    wheel.advance(now, timer -> wake((LeaseParticipantState) timer));
    Iterator<BufferedMessage> old = unopened.values().iterator();
    while (old.hasNext() && old.next().since() < now - 2 * timing.timeout()) {
      old.remove();
    }
  }

  /** Passes the queued messages to the sender, in batches. */
  public void flush(BiConsumer<NodeId, List<LeaseMessage>> sender) {
    outgoing.flush(sender);
  }

  public boolean hasOutgoing() {
    return !outgoing.isEmpty();
  }

  /** The number of messages dropped because a queue was full. */
  public long dropped() {
    return outgoing.dropped();
  }

  public int openCells() {
    return cells.size();
  }

  private void bufferUntilOpened(NodeId from, LeaseMessage m) {
    if (m instanceof LeaseMessage.Renew renew) {
      effects.send(from, new LeaseMessage.Forgotten(m.cell(), renew.ballot()));
    }
    if (!(m instanceof LeaseMessage.Prepare || m instanceof LeaseMessage.Accept)) {
      return;
    }
    BufferedMessage before = unopened.remove(m.cell());
    if (before == null) {
      if (unopened.size() >= limits.unopened()) {
        unopened.pollFirstEntry();
      }
    }
    unopened.put(m.cell(), new BufferedMessage(from, m, now));
    if (before == null) {
      effects.emit(new LeaseEvent.Unopened(m.cell()));
    }
  }

  private void receive(LeaseParticipantState cell, NodeId from, LeaseMessage message) {
    LeaseAcceptor acceptor = cell.acceptor;
    long known = acceptor.view();
    switch (message) {
      case LeaseMessage.Prepare m -> {
        if (isWithinClockDrift(from, m.began())) {
          reply(from, acceptor.prepare(from, m, false, now));
        }
      }
      case LeaseMessage.Accept m -> {
        if (isWithinClockDrift(from, m.began())) {
          reply(from, acceptor.accept(m, false, now));
        }
      }
      case LeaseMessage.Renew m -> reply(from, acceptor.renew(m, now));
      case LeaseMessage.Learn m -> {
        if (m.view() == known) {
          acceptor.learn(m.lease(), now);
        }
      }
      case LeaseMessage.GivenBack m -> {
        acceptor.onReleased(from, m.epoch());
        if (cell.proposer != null) {
          cell.proposer.onReleased(m.successor(), now);
        }
      }
      case LeaseMessage.Promise m -> deliverToProposer(cell, from, m);
      case LeaseMessage.Accepted m -> deliverToProposer(cell, from, m);
      case LeaseMessage.Outbid m -> deliverToProposer(cell, from, m);
      case LeaseMessage.Held m -> deliverToProposer(cell, from, m);
      case LeaseMessage.Forgotten m -> deliverToProposer(cell, from, m);
      case LeaseMessage.WrongView m -> deliverToProposer(cell, from, m);
    }
    LeaseProposer p = cell.proposer;
    if (acceptor.view() > known && p != null && p.view().version() < acceptor.view()) {
      p.outdated(acceptor.view());
    }
  }

  private void deliverToProposer(LeaseParticipantState cell, NodeId from, LeaseMessage reply) {
    if (cell.proposer != null) {
      cell.proposer.handle(from, reply, now);
    }
  }

  private void reply(NodeId to, Optional<LeaseMessage> reply) {
    reply.ifPresent(m -> effects.send(to, m));
  }

  private boolean isWithinClockDrift(NodeId from, long began) {
    boolean ahead = began > now + 2 * timing.drift();
    if (ahead) {
      effects.emit(new LeaseEvent.ClockSkew(from, began - now));
    }
    return !ahead;
  }

  private void wake(LeaseParticipantState cell) {
    LeaseProposer p = cell.proposer;
    if (p != null && !p.isIdle()) {
      p.tick(now);
    } else if (evictAt(cell) <= now) {
      evict(cell);
      return;
    }
    schedule(cell);
  }

  private void evict(LeaseParticipantState cell) {
    cells.remove(cell.id);
    wheel.cancel(cell);
    if (rules.isEnabled(LeaseSafetyRules.Rule.FORGET_LATE)) {
      muteUntil = Math.max(muteUntil, cell.acceptor.touched() + timing.mutePeriod());
    }
  }

  private void schedule(LeaseParticipantState cell) {
    LeaseProposer p = cell.proposer;
    wheel.schedule(cell, p == null || p.isIdle() ? evictAt(cell) : p.wakeAt());
  }

  private long evictAt(LeaseParticipantState cell) {
    return cell.acceptor.touched()
        + (rules.isEnabled(LeaseSafetyRules.Rule.FORGET_LATE)
            ? timing.evictAfter()
            : timing.timeout());
  }

  private void advanceTo(long at) {
    if (at < now - 2 * timing.drift() && rules.isEnabled(LeaseSafetyRules.Rule.FORGET_WRONG_TIME)) {
      restart(at);
    }
    now = Math.max(now, at);
  }

  /** Resets all state except views and epochs, which do not depend on time. */
  private void restart(long at) {
    effects.emit(new LeaseEvent.ClockSetBack(now - at));
    now = at;
    incarnation = random.nextLong();
    muteUntil = at + timing.mutePeriod();
    wheel = new TimerWheel(TICK, SLOTS, at);
    unopened.clear();
    for (LeaseParticipantState old : List.copyOf(cells.values())) {
      LeaseAcceptor acceptor =
          new LeaseAcceptor(
              old.id, expiry, old.acceptor.view(), old.acceptor.epoch(), muteUntil, now);
      LeaseParticipantState cell = new LeaseParticipantState(old.id, acceptor);
      cells.put(old.id, cell);
      LeaseProposer before = old.proposer;
      if (before != null) {
        LeaseProposer p =
            new LeaseProposer(old.id, self, incarnation, expiry, acceptor, before.view(), effects);
        cell.proposer = p;
        p.resumeFrom(before, now);
      }
      schedule(cell);
    }
  }
}
