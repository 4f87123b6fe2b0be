package io.troupe.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessageBatch;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.flease.LeaseResourceLimits;
import io.troupe.lease.flease.LeaseTimingParameters;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The lease actors of three nodes, on the test's thread, in simulated time. */
final class LeaseNodeActorTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final LeaseGroupMembership VIEW = new LeaseGroupMembership(1, List.of(A, B, C));
  private static final LeasedResourceId CELL = new LeasedResourceId("cell");
  private static final Duration LEASE = Duration.ofMillis(1500);
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final LeaseSettings SETTINGS =
      new LeaseSettings(
          new LeaseTimingParameters(1_500_000, 10_000, 200_000, 3),
          new LeaseResourceLimits(100, 100, 1000, 100),
          Duration.ofMillis(10),
          Duration.ofMillis(300));

  private final Map<NodeId, Node> nodes = new LinkedHashMap<>();
  private final Set<NodeId> cutOff = new HashSet<>();
  private Instant now = Instant.parse("2020-01-01T00:00:00Z");

  private record Timer(Effect.TimerScheduled<?> scheduled, Instant due) {}

  /** One lease actor, with the timers and death watches that it has requested. */
  private final class Node implements LeasePeerTransport {
    private final NodeId self;
    private final BehaviorTestKit<LeaseNodeCommand> actor;
    private final Map<Object, Timer> timers = new LinkedHashMap<>();
    private final Map<ActorRef<?>, LeaseNodeCommand> watches = new HashMap<>();

    Node(NodeId self) {
      this.self = self;
      InstantSource clock = () -> now;
      actor =
          BehaviorTestKit.create(
              LeaseNodeActor.create(
                  self,
                  SETTINGS,
                  this,
                  clock.withZone(ZoneOffset.UTC),
                  // An early start time skips the mute period.
                  () -> now.minus(Duration.ofHours(1)),
                  self.uuid()::hashCode));
    }

    @Override
    public void send(NodeId to, LeaseMessageBatch batch) {
      if (!cutOff.contains(self) && !cutOff.contains(to)) {
        node(to).tell(batch);
      }
    }

    @Override
    public void wake(LeasedResourceId cell) {
      tell(new LeaseNodeActor.Open(cell, 0, MasterEpoch.NONE));
    }

    void tell(LeaseNodeCommand command) {
      actor.getRef().tell(command);
    }

    void onTerminated(ActorRef<?> watched) {
      tell(Objects.requireNonNull(watches.remove(watched)));
    }

    boolean hasMessages() {
      return actor.selfInbox().hasMessages();
    }

    void run() {
      while (hasMessages()) {
        actor.runOne();
      }
      for (Effect effect : actor.getAllEffects()) {
        switch (effect) {
          case Effect.TimerScheduled<?> t -> schedule(t);
          case Effect.TimerCancelled t -> timers.remove(t.key());
          case Effect.WatchedWith<?, ?> w -> watches.put(w.other(), (LeaseNodeCommand) w.message());
          case Effect.Unwatched<?> w -> watches.remove(w.other());
          default -> throw new AssertionError(effect);
        }
      }
    }

    private void schedule(Effect.TimerScheduled<?> t) {
      timers.put(t.key(), new Timer(t, now.plus(t.duration())));
    }

    void fireTimers() {
      for (Timer timer : timers.values().stream().filter(t -> !t.due().isAfter(now)).toList()) {
        Effect.TimerScheduled<?> t = timer.scheduled();
        tell((LeaseNodeCommand) t.msg());
        if (t.mode().equals(Effect.timerScheduled().singleMode())) {
          timers.remove(t.key());
        } else {
          schedule(t);
        }
      }
    }
  }

  @BeforeEach
  void start() {
    VIEW.members().forEach(n -> nodes.put(n, new Node(n)));
  }

  private Node node(NodeId n) {
    return Objects.requireNonNull(nodes.get(n));
  }

  private void deliverAll() {
    while (nodes.values().stream().anyMatch(Node::hasMessages)) {
      nodes.values().forEach(Node::run);
    }
  }

  /** Lets time pass until the inbox has a message, or up to the given instant. */
  private boolean receivesBy(TestInbox<?> inbox, Instant end) {
    deliverAll();
    while (!inbox.hasMessages() && now.isBefore(end)) {
      now = now.plus(SETTINGS.tick());
      nodes.values().forEach(Node::fireTimers);
      deliverAll();
    }
    return inbox.hasMessages();
  }

  private TestInbox<LeaseReply> hold(NodeId n) {
    TestInbox<LeaseReply> watcher = TestInbox.create();
    node(n).tell(new LeaseNodeActor.Open(CELL, 0, MasterEpoch.NONE));
    node(n).tell(new LeaseNodeActor.Hold(CELL, VIEW, LEASE, watcher.getRef()));
    return watcher;
  }

  private void confirm(NodeId n, TestInbox<LeaseReply> watcher) {
    node(n).tell(new LeaseNodeActor.Confirm(CELL, watcher.getRef()));
  }

  /** Returns the next reply, which must have the given type. */
  private <R extends LeaseReply> R next(TestInbox<LeaseReply> inbox, Class<R> type) {
    assertThat(receivesBy(inbox, now.plus(LIMIT))).as(type.getSimpleName()).isTrue();
    return type.cast(inbox.receiveMessage());
  }

  /** Returns the next reply of the given type, and skips others. */
  private <R extends LeaseReply> R expect(TestInbox<LeaseReply> inbox, Class<R> type) {
    for (Instant end = now.plus(LIMIT); receivesBy(inbox, end); ) {
      LeaseReply reply = inbox.receiveMessage();
      if (type.isInstance(reply)) {
        return type.cast(reply);
      }
    }
    throw new AssertionError("no " + type.getSimpleName());
  }

  @Test
  void watcherIsNotifiedOfGrantRenewalAndLoss() {
    TestInbox<LeaseReply> watcher = hold(A);
    LeaseReply.Granted won = next(watcher, LeaseReply.Granted.class);
    confirm(A, watcher);
    LeaseReply.Granted renewed = next(watcher, LeaseReply.Granted.class);
    assertThat(renewed.epoch()).isEqualTo(won.epoch());
    assertThat(renewed.until()).isAfter(won.until());

    TestInbox<LeaseReply> standby = hold(B);
    cutOff.add(A);
    confirm(A, watcher);

    assertThat(expect(watcher, LeaseReply.Lost.class).epoch()).isEqualTo(won.epoch());
    assertThat(expect(standby, LeaseReply.Granted.class).epoch()).isGreaterThan(won.epoch());
  }

  @Test
  void hungWatcherLosesLeaseToStandby() {
    TestInbox<LeaseReply> hangs = hold(A);
    MasterEpoch epoch = next(hangs, LeaseReply.Granted.class).epoch();
    TestInbox<LeaseReply> standby = hold(B);

    assertThat(expect(standby, LeaseReply.Granted.class).epoch()).isGreaterThan(epoch);
  }

  @Test
  void unknownWatcherReceivesLost() {
    node(A).tell(new LeaseNodeActor.Open(CELL, 0, MasterEpoch.NONE));
    TestInbox<LeaseReply> forgotten = TestInbox.create();
    confirm(A, forgotten);

    assertThat(next(forgotten, LeaseReply.Lost.class).epoch()).isEqualTo(MasterEpoch.NONE);
  }

  @Test
  void aHandOverGoesToTheNamedSuccessor() {
    TestInbox<LeaseReply> holder = hold(A);
    next(holder, LeaseReply.Granted.class);
    TestInbox<LeaseReply> named = hold(C);
    next(named, LeaseReply.Refused.class);
    TestInbox<LeaseReply> other = hold(B);
    next(other, LeaseReply.Refused.class);

    node(A).tell(new LeaseNodeActor.HandOver(CELL, Optional.of(C)));
    MasterEpoch epoch = expect(holder, LeaseReply.Wanted.class).epoch();
    node(A).tell(new LeaseNodeActor.Release(CELL, epoch, Optional.empty()));

    assertThat(expect(named, LeaseReply.Granted.class).epoch()).isGreaterThan(epoch);
    assertThat(receivesBy(other, now.plusMillis(100))).isFalse();
  }

  @Test
  void watcherTerminationReleasesLease() {
    TestInbox<LeaseReply> watcher = hold(A);
    next(watcher, LeaseReply.Granted.class);
    TestInbox<LeaseReply> standby = hold(B);
    next(standby, LeaseReply.Refused.class);
    Instant before = now;

    node(A).onTerminated(watcher.getRef());

    expect(standby, LeaseReply.Granted.class);
    assertThat(Duration.between(before, now)).isLessThan(LEASE.dividedBy(2));
  }

  @Test
  void stoppingNodeWaitsForHoldersUntilTimeout() {
    TestInbox<LeaseReply> watcher = hold(A);
    MasterEpoch epoch = next(watcher, LeaseReply.Granted.class).epoch();
    TestInbox<Done> end = TestInbox.create();

    node(A).tell(new LeaseNodeActor.HandOverAll(end.getRef()));
    expect(watcher, LeaseReply.Wanted.class);
    assertThat(receivesBy(end, now.plusMillis(50))).isFalse();
    node(A).tell(new LeaseNodeActor.Release(CELL, epoch, Optional.empty()));
    deliverAll();
    end.expectMessage(Done.getInstance());
    next(hold(A), LeaseReply.Refused.class);

    expect(hold(B), LeaseReply.Granted.class);
    node(B).tell(new LeaseNodeActor.HandOverAll(end.getRef()));
    Instant timeout = now.plus(SETTINGS.handOverLimit());
    assertThat(receivesBy(end, timeout)).isTrue();
    assertThat(now).isEqualTo(timeout);
  }

  @Test
  void excessAcquireRequestsAreRefused() {
    cutOff.add(A);
    node(A).tell(new LeaseNodeActor.Open(CELL, 0, MasterEpoch.NONE));
    TestInbox<LeaseReply> probe = TestInbox.create();
    for (int i = 0; i <= LeaseSettings.MAX_PENDING_ACQUIRES; i++) {
      node(A).tell(new LeaseNodeActor.Acquire(CELL, VIEW, LEASE, probe.getRef()));
    }

    assertThat(next(probe, LeaseReply.Refused.class).reason()).contains("too many");
    for (int i = 0; i < LeaseSettings.MAX_PENDING_ACQUIRES; i++) {
      assertThat(next(probe, LeaseReply.Refused.class).reason()).contains("no majority");
    }
  }
}
