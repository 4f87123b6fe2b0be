package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.LeaseNodeActor;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cell of three nodes in this JVM, over a real network. */
final class MultiNodeLeaseTest {
  private static final String CONFIG =
      """
      troupe.lease { duration = 4s, clock-drift = 20ms, message-timeout = 250ms }
      troupe.node.down-after = 1h
      pekko.remote.artery.advanced.test-mode = on
      """;

  /** Covers the lease duration, the drifts, and rounds on a busy machine. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(10);

  private static final LeasedResourceId CELL = new LeasedResourceId("file/1");

  /** A reply to a watcher, with its arrival time. */
  private record TimedReply(LeaseReply reply, Instant at) {}

  @TempDir Path dir;
  private final Deque<ClusterNodeFixture> nodes = new ArrayDeque<>();
  private final List<BlockingQueue<TimedReply>> replies = new ArrayList<>();

  /** The expiry of each node's latest grant or renewal. */
  private final Map<Integer, Instant> expiries = new ConcurrentHashMap<>();

  private LeaseGroupMembership view = LeaseGroupMembership.ALONE;

  @BeforeEach
  void start() throws Exception {
    String[] seeds = {};
    List<NodeId> members = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Set<Role> roles = i == 0 ? Set.of(Role.DIR, Role.OSD) : Set.of(Role.OSD);
      ClusterNodeFixture n = new ClusterNodeFixture(i, roles, dir, 0, CONFIG, seeds);
      nodes.add(n);
      members.add(new NodeId(new UUID(0, i)));
      seeds = new String[] {nodes.getFirst().address()};
      replies.add(new LinkedBlockingQueue<>());
    }
    view = new LeaseGroupMembership(1, members);
  }

  @AfterEach
  void stop() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private ClusterNodeFixture node(int i) {
    return nodes.stream()
        .filter(n -> n.id.equals(new NodeId(new UUID(0, i))))
        .findFirst()
        .orElseThrow();
  }

  /** Requests the lease with automatic renewal, and releases it on demand. */
  private void hold(int i) {
    ClusterNodeFixture n = node(i);
    Behavior<LeaseReply> watcher =
        Behaviors.receive(
            (context, reply) -> {
              replies.get(i).add(new TimedReply(reply, Instant.now()));
              if (reply instanceof LeaseReply.Granted grant) {
                expiries.put(i, grant.until());
                n.entities.tellLeases(new LeaseNodeActor.Confirm(CELL, context.getSelf()));
              }
              if (reply instanceof LeaseReply.Wanted w) {
                n.entities.tell(n.id, CELL, new LeaseCommand.Release(CELL, w.epoch()));
              }
              return Behaviors.same();
            });
    ActorRef<LeaseReply> ref = n.system.systemActorOf(watcher, "watcher", Props.empty());
    n.entities.tell(n.id, CELL, new LeaseCommand.Hold(CELL, view, Duration.ofSeconds(4), ref));
  }

  private <R extends LeaseReply> TimedReply await(int i, Class<R> type, Duration limit)
      throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    for (; ; ) {
      TimedReply t = replies.get(i).poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (t == null) {
        throw new AssertionError("node " + i + " was never told " + type.getSimpleName());
      }
      if (type.isInstance(t.reply())) {
        return t;
      }
    }
  }

  /** Makes node 1 the holder and node 2 a standby. */
  private LeaseReply.Granted held() throws InterruptedException {
    hold(1);
    // The nodes have just started, so they are in the mute period.
    TimedReply first = await(1, LeaseReply.Granted.class, ClusterNodeFixture.LIMIT);
    hold(2);
    await(2, LeaseReply.Refused.class, FAILOVER_TIMEOUT);
    return (LeaseReply.Granted) first.reply();
  }

  @Test
  void standbyAcquiresLeaseAfterHolderCrash() throws Exception {
    LeaseReply.Granted before = held();

    node(1).crash();

    LeaseReply.Granted after =
        (LeaseReply.Granted) await(2, LeaseReply.Granted.class, FAILOVER_TIMEOUT).reply();
    assertThat(after.epoch()).isGreaterThan(before.epoch());
  }

  @Test
  void isolatedHolderStopsBeforeStandbyAcquires() throws Exception {
    held();
    partition(node(1), node(0));
    partition(node(1), node(2));

    await(1, LeaseReply.Lost.class, FAILOVER_TIMEOUT);
    TimedReply granted = await(2, LeaseReply.Granted.class, FAILOVER_TIMEOUT);

    // A holder stops by its own clock. The notification of the loss may arrive later.
    assertThat(expiries).hasEntrySatisfying(1, until -> assertThat(granted.at()).isAfter(until));
  }

  @Test
  void aNodeThatStopsHandsOverBeforeItsLeaseEnds() throws Exception {
    held();

    node(1).leave();

    TimedReply wanted = await(1, LeaseReply.Wanted.class, FAILOVER_TIMEOUT);
    TimedReply granted = await(2, LeaseReply.Granted.class, FAILOVER_TIMEOUT);
    assertThat(Duration.between(wanted.at(), granted.at())).isLessThan(Duration.ofSeconds(4));
    // The lease itself would have lasted for longer.
    assertThat(replies.get(1)).noneMatch(t -> t.reply() instanceof LeaseReply.Lost);
  }

  private static void partition(ClusterNodeFixture a, ClusterNodeFixture b) {
    blackhole(a, b);
    blackhole(b, a);
  }

  @SuppressWarnings("deprecation") // the class is deprecated, but Artery's test mode still uses it
  private static void blackhole(ClusterNodeFixture from, ClusterNodeFixture to) {
    RemoteActorRefProvider provider =
        (RemoteActorRefProvider)
            ((org.apache.pekko.actor.ExtendedActorSystem) from.system.classicSystem()).provider();
    var unused =
        provider
            .transport()
            .managementCommand(
                new org.apache.pekko.remote.transport.ThrottlerTransportAdapter.SetThrottle(
                    Cluster.get(to.system.classicSystem()).selfAddress(),
                    org.apache.pekko.remote.transport.ThrottlerTransportAdapter.bothDirection(),
                    org.apache.pekko.remote.transport.ThrottlerTransportAdapter
                        .blackholeThrottleMode()));
  }
}
