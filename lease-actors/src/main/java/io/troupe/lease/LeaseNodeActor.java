package io.troupe.lease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessageBatch;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.flease.LeaseEvent;
import io.troupe.lease.flease.LeaseStateMachine;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Runs the {@link LeaseStateMachine}: one actor for all cells of a node. All messages to one peer
 * from one turn of the mailbox are sent as one batch.
 */
public final class LeaseNodeActor {
  /** The name of the system actor, by which other nodes find it. */
  public static final String NAME = "leases";

  private static final Duration CLOCK_SKEW_LOG_INTERVAL = Duration.ofSeconds(10);

  /** See {@link LeaseStateMachine#open}. */
  public record Open(LeasedResourceId cell, long view, MasterEpoch epoch)
      implements LeaseNodeCommand {}

  public record Acquire(
      LeasedResourceId cell,
      LeaseGroupMembership view,
      Duration duration,
      ActorRef<LeaseReply> replyTo)
      implements LeaseNodeCommand {}

  public record Hold(
      LeasedResourceId cell,
      LeaseGroupMembership view,
      Duration duration,
      ActorRef<LeaseReply> watcher)
      implements LeaseNodeCommand {}

  /**
   * Confirms that the watcher is alive and still wants the lease. Required after each {@link
   * LeaseReply.Granted}, so that a hung holder's lease expires. If the watcher is unknown, because
   * this actor restarted or the {@link Hold} was lost, the reply is {@link LeaseReply.Lost} with
   * {@link MasterEpoch#NONE}.
   */
  public record Confirm(LeasedResourceId cell, ActorRef<LeaseReply> watcher)
      implements LeaseNodeCommand {}

  /**
   * Releases the lease of the given epoch.
   *
   * @param successor the node that may try first, unless a hand-over request has named one
   */
  public record Release(LeasedResourceId cell, MasterEpoch epoch, Optional<NodeId> successor)
      implements LeaseNodeCommand {}

  /** See {@link LeaseStateMachine#onProcessExited}. */
  public record ProcessExited(long incarnation) implements LeaseNodeCommand {}

  record HandOver(LeasedResourceId cell, Optional<NodeId> successor) implements LeaseNodeCommand {}

  record Close(LeasedResourceId cell, long view, ActorRef<LeaseReply> replyTo)
      implements LeaseNodeCommand {}

  /**
   * Asks all holders to release their leases because the node is stopping. The reply is sent when
   * all have done so, or after the hand-over limit; remaining leases then expire.
   */
  public record HandOverAll(ActorRef<Done> replyTo) implements LeaseNodeCommand {}

  private record WatcherTerminated(ActorRef<LeaseReply> watcher) implements LeaseNodeCommand {}

  private record Tick() implements LeaseNodeCommand {}

  private record Flush() implements LeaseNodeCommand {}

  private record HandOverTimeout() implements LeaseNodeCommand {}

  private final ActorContext<LeaseNodeCommand> context;
  private final TimerScheduler<LeaseNodeCommand> timers;
  private final NodeId self;
  private final LeaseSettings settings;
  private final LeasePeerTransport peers;
  private final Clock clock;
  private final LeaseStateMachine leases;
  private final Map<LeasedResourceId, List<ActorRef<LeaseReply>>> requesters = new HashMap<>();
  private final Map<LeasedResourceId, ActorRef<LeaseReply>> watchers = new HashMap<>();
  private final Map<ActorRef<LeaseReply>, Set<LeasedResourceId>> watched = new HashMap<>();
  private final Map<LeasedResourceId, NodeId> successors = new HashMap<>();
  private final List<ActorRef<Done>> shutdownWaiters = new ArrayList<>();
  private boolean stopping;
  private boolean ticking;
  private boolean flushing;
  private Instant lastSkewLog = Instant.MIN;

  private LeaseNodeActor(
      ActorContext<LeaseNodeCommand> context,
      TimerScheduler<LeaseNodeCommand> timers,
      NodeId self,
      LeaseSettings settings,
      LeasePeerTransport peers,
      Clock clock,
      Instant began,
      long incarnation) {
    this.context = context;
    context.setLoggerName(LeaseNodeActor.class);
    this.timers = timers;
    this.self = self;
    this.settings = settings;
    this.peers = peers;
    this.clock = clock;
    this.leases =
        new LeaseStateMachine(
            self, incarnation, settings.timing(), settings.limits(), this::onEvent, micros(began));

    leases.setDistances(peers::distanceTo);
  }

  /**
   * Creates the actor. Its mute period, in which it does not vote, begins when the actor starts.
   */
  public static Behavior<LeaseNodeCommand> create(
      NodeId self,
      LeaseSettings settings,
      LeasePeerTransport peers,
      Clock clock,
      LongSupplier incarnations) {
    return create(self, settings, peers, clock, clock::instant, incarnations);
  }

  /**
   * Creates a node's lease actor.
   *
   * @param began called at each start; returns a time later than all forgotten promises and votes
   * @param incarnations supplies a random incarnation for each start, since a restarted actor has
   *     lost as much state as a restarted node
   */
  public static Behavior<LeaseNodeCommand> create(
      NodeId self,
      LeaseSettings settings,
      LeasePeerTransport peers,
      Clock clock,
      Supplier<Instant> began,
      LongSupplier incarnations) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers ->
                    new LeaseNodeActor(
                            context,
                            timers,
                            self,
                            settings,
                            peers,
                            clock,
                            began.get(),
                            incarnations.getAsLong())
                        .receive()));
  }

  private Behavior<LeaseNodeCommand> receive() {
    return Behaviors.receive(LeaseNodeCommand.class)
        .onMessage(LeaseMessageBatch.class, m -> runStep(() -> receive(m)))
        .onMessage(Open.class, m -> runStep(() -> open(m)))
        .onMessage(Acquire.class, m -> runStep(() -> acquire(m)))
        .onMessage(Hold.class, m -> runStep(() -> hold(m)))
        .onMessage(Confirm.class, m -> runStep(() -> confirm(m)))
        .onMessage(Release.class, m -> runStep(() -> release(m)))
        .onMessage(ProcessExited.class, m -> runStep(() -> onProcessExited(m)))
        .onMessage(HandOver.class, m -> runStep(() -> handOver(m)))
        .onMessage(Close.class, m -> runStep(() -> close(m)))
        .onMessage(HandOverAll.class, m -> runStep(() -> handOverAll(m)))
        .onMessage(WatcherTerminated.class, m -> runStep(() -> onWatcherTerminated(m.watcher())))
        .onMessage(Tick.class, m -> runStep(() -> leases.tick(now())))
        .onMessage(
            Flush.class,
            m -> {
              flushing = false;
              leases.flush((to, batch) -> peers.send(to, new LeaseMessageBatch(self, batch)));
              return Behaviors.same();
            })
        .onMessage(HandOverTimeout.class, m -> runStep(this::completeShutdown))
        .build();
  }

  private Behavior<LeaseNodeCommand> runStep(Runnable step) {
    step.run();
    if (!flushing && leases.hasOutgoing()) {
      // Flush after the messages already in the mailbox, which may add to the same batches.
      flushing = true;
      context.getSelf().tell(new Flush());
    }
    if (ticking != leases.openCells() > 0) {
      ticking = !ticking;
      if (ticking) {
        timers.startTimerWithFixedDelay(new Tick(), settings.tick());
      } else {
        timers.cancel(new Tick());
      }
    }
    return Behaviors.same();
  }

  private long now() {
    return micros(clock.instant());
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  private void receive(LeaseMessageBatch batch) {
    leases.receive(batch.from(), batch.messages(), now());
  }

  private void open(Open m) {
    if (!leases.open(m.cell(), m.view(), m.epoch(), now())) {
      context
          .getLog()
          .warn(
              "cell={} event=not-opened reason=too-many-cells hint=\"this node has reached its limit on the number of leases\"",
              m.cell());
    }
  }

  private void acquire(Acquire m) {
    List<ActorRef<LeaseReply>> all = requesters.computeIfAbsent(m.cell(), c -> new ArrayList<>(1));
    if (all.size() >= LeaseSettings.MAX_PENDING_ACQUIRES) {
      refuse(m.cell(), "too many acquire requests are pending", m.replyTo());
      return;
    }
    all.add(m.replyTo());
    leases.acquire(m.cell(), m.view(), m.duration().toNanos() / 1000, false, now());
  }

  private void hold(Hold m) {
    if (stopping) {
      refuse(m.cell(), "this node is stopping", m.watcher());
      return;
    }
    unwatch(m.cell());
    watchers.put(m.cell(), m.watcher());
    Set<LeasedResourceId> cells = watched.get(m.watcher());
    if (cells == null) {
      cells = new HashSet<>();
      watched.put(m.watcher(), cells);
      context.watchWith(m.watcher(), new WatcherTerminated(m.watcher()));
    }
    cells.add(m.cell());
    leases.acquire(m.cell(), m.view(), m.duration().toNanos() / 1000, true, now());
  }

  private void refuse(LeasedResourceId cell, String reason, ActorRef<LeaseReply> replyTo) {
    replyTo.tell(new LeaseReply.Refused(cell, reason, clock.instant().plus(settings.tick())));
  }

  private void confirm(Confirm m) {
    boolean known = m.watcher().equals(watchers.get(m.cell()));
    if (!known || !leases.confirm(m.cell(), now())) {
      m.watcher().tell(new LeaseReply.Lost(m.cell(), MasterEpoch.NONE));
    }
  }

  private void release(Release m) {
    Optional<NodeId> named = Optional.ofNullable(successors.remove(m.cell()));
    leases.release(m.cell(), m.epoch(), named.or(m::successor), now());
    if (leases.held(m.cell(), now()).isEmpty()) {
      unwatch(m.cell());
      if (stopping && isAllReleased()) {
        completeShutdown();
      }
    }
  }

  private void onProcessExited(ProcessExited m) {
    leases
        .onProcessExited(m.incarnation(), now())
        .ifPresent(
            node ->
                context
                    .getLog()
                    .warn(
                        "node={} event=crash-notice cause=\"the node's process is reported to have exited\"",
                        node));
  }

  private void handOver(HandOver m) {
    ActorRef<LeaseReply> watcher = watchers.get(m.cell());
    var held = leases.held(m.cell(), now());
    if (watcher != null && held.isPresent()) {
      m.successor().ifPresent(s -> successors.put(m.cell(), s));
      watcher.tell(new LeaseReply.Wanted(m.cell(), held.get().epoch()));
    }
  }

  private void close(Close m) {
    long free = leases.close(m.cell(), m.view(), now());
    m.replyTo().tell(new LeaseReply.Closed(m.cell(), self, m.view(), instant(free)));
  }

  private void handOverAll(HandOverAll m) {
    stopping = true;
    shutdownWaiters.add(m.replyTo());
    timers.startSingleTimer(new HandOverTimeout(), settings.handOverLimit());
    for (LeasedResourceId cell : List.copyOf(watchers.keySet())) {
      if (leases.held(cell, now()).isPresent()) {
        handOver(new HandOver(cell, Optional.empty()));
      } else {
        leases.withdraw(cell, now());
        unwatch(cell);
      }
    }
    if (isAllReleased()) {
      completeShutdown();
    }
  }

  private boolean isAllReleased() {
    return watchers.isEmpty();
  }

  private void completeShutdown() {
    // The last messages must be sent before the shutdown continues.
    leases.flush((to, batch) -> peers.send(to, new LeaseMessageBatch(self, batch)));
    shutdownWaiters.forEach(r -> r.tell(Done.getInstance()));
    shutdownWaiters.clear();
  }

  private void onWatcherTerminated(ActorRef<LeaseReply> watcher) {
    Set<LeasedResourceId> cells = watched.remove(watcher);
    if (cells != null) {
      for (LeasedResourceId cell : cells) {
        watchers.remove(cell);
        successors.remove(cell);
        leases.withdraw(cell, now());
      }
    }
  }

  private void unwatch(LeasedResourceId cell) {
    successors.remove(cell);
    ActorRef<LeaseReply> watcher = watchers.remove(cell);
    if (watcher != null) {
      Set<LeasedResourceId> cells = watched.get(watcher);
      if (cells != null) {
        cells.remove(cell);
        if (cells.isEmpty()) {
          watched.remove(watcher);
          context.unwatch(watcher);
        }
      }
    }
  }

  private void onEvent(LeaseEvent event) {
    switch (event) {
      case LeaseEvent.Granted e ->
          replyToAll(e.cell(), new LeaseReply.Granted(e.cell(), e.epoch(), instant(e.until())));
      case LeaseEvent.Refused e ->
          replyToAll(e.cell(), new LeaseReply.Refused(e.cell(), e.reason(), instant(e.retryAt())));
      case LeaseEvent.Outdated e ->
          replyToAll(e.cell(), new LeaseReply.Outdated(e.cell(), e.newest()));
      case LeaseEvent.Lost e -> {
        ActorRef<LeaseReply> watcher = watchers.get(e.cell());
        if (watcher != null) {
          context.getLog().info("cell={} epoch={} event=lease-lost", e.cell(), e.epoch().number());
          watcher.tell(new LeaseReply.Lost(e.cell(), e.epoch()));
        }
      }
      case LeaseEvent.Unopened e -> peers.wake(e.cell());
      case LeaseEvent.ClockSkew e -> logClockSkew(e);
      case LeaseEvent.ClockSetBack(long micros) ->
          context
              .getLog()
              .warn(
                  "event=clock-set-back ms={} hint=\"lease state was reset: this node will not vote"
                      + " for {} ms; set the clock before starting a node\"",
                  micros / 1000,
                  settings.timing().mutePeriod() / 1000);
    }
  }

  private void replyToAll(LeasedResourceId cell, LeaseReply reply) {
    List<ActorRef<LeaseReply>> all = requesters.remove(cell);
    if (all != null) {
      all.forEach(r -> r.tell(reply));
    }
    ActorRef<LeaseReply> watcher = watchers.get(cell);
    if (watcher != null) {
      watcher.tell(reply);
    }
  }

  private void logClockSkew(LeaseEvent.ClockSkew e) {
    Instant at = clock.instant();
    if (at.isAfter(lastSkewLog.plus(CLOCK_SKEW_LOG_INTERVAL))) {
      lastSkewLog = at;
      context
          .getLog()
          .error(
              "node={} event=clocks-apart ms={} hint=\"leases are not safe: synchronize the clocks, or"
                  + " raise troupe.lease.clock-drift\"",
              e.node(),
              e.micros() / 1000);
    }
  }
}
