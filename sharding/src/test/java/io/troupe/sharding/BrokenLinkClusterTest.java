package io.troupe.sharding;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.joining.ClusterIdentityStore;
import io.troupe.sharding.joining.ClusterJoinSettings;
import io.troupe.sharding.joining.ClusterMemberLifecycle;
import io.troupe.testkit.TestConditionPoller;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Nodes in this JVM that join while a link is broken or other nodes have failed. */
@Execution(ExecutionMode.CONCURRENT)
final class BrokenLinkClusterTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** No running node is evicted, so a node that is marked unreachable would block every join. */
  private static final String CONFIG =
      """
      troupe.directory.replicas = 3
      troupe.node { down-after = 1h, stuck-after = 1h }
      pekko.remote.artery.advanced.test-mode = on
      pekko.cluster.failure-detector { acceptable-heartbeat-pause = 4s, monitored-by-nr-of-members = 2 }
      """;

  @TempDir Path dir;
  private final List<ClusterNodeFixture> nodes = new ArrayList<>();

  @AfterEach
  void stopAll() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private ClusterNodeFixture node(int number, Role role, int port, String... seeds)
      throws InterruptedException {
    ClusterNodeFixture node =
        new ClusterNodeFixture(number, Set.of(role), dir, port, CONFIG, seeds);
    nodes.add(node);
    return node;
  }

  @Test
  void aNodeRestartsWhileTheDirMasterCannotReachAnotherMember() throws Exception {
    ClusterNodeFixture first = node(1, Role.DIR, 0);
    List<ClusterNodeFixture> others =
        new ArrayList<>(
            List.of(
                first,
                node(2, Role.DIR, 0, first.address()),
                node(3, Role.DIR, 0, first.address())));
    ClusterNodeFixture osd = node(4, Role.OSD, 0, first.address());
    others.forEach(
        n ->
            TestConditionPoller.holds(
                "the DIR has formed", LIMIT, n.dirJoined.toCompletableFuture()::isDone));
    TestConditionPoller.holds(
        "a master",
        LIMIT,
        () -> others.removeIf(n -> osd.entities.dirMaster().equals(Optional.of(n.id))));
    ClusterNodeFixture master =
        nodes.stream().filter(n -> !others.contains(n)).findFirst().orElseThrow();
    ClusterNodeFixture cutOff = others.getFirst();

    master.breakLinkTo(cutOff);
    TestConditionPoller.holds(
        "both ends report the link",
        LIMIT,
        () ->
            PeerLinks.get(master.system).broken().equals(List.of(cutOff.id))
                && PeerLinks.get(cutOff.system).broken().equals(List.of(master.id)));
    int port = osd.port();
    osd.crash();
    ClusterNodeFixture restarted = node(4, Role.OSD, port, first.address());

    TestConditionPoller.holds("the OSD serves", LIMIT, () -> cutOff.getsReplyFrom(4));
    TestConditionPoller.holds(
        "all are online",
        LIMIT,
        () ->
            Stream.of(master, cutOff, restarted)
                .map(n -> n.id)
                .allMatch(cutOff.refreshed()::isOnline));
  }

  /** Each join needs the leader to learn indirectly that the cut-off member has seen it. */
  @Test
  void nodesJoinWhilePekkosLeaderCannotReachAMember() throws Exception {
    ClusterNodeFixture first = node(1, Role.DIR, 0);
    node(2, Role.DIR, 0, first.address());
    node(3, Role.DIR, 0, first.address());
    nodes.sort(Comparator.comparingInt(ClusterNodeFixture::port));
    ClusterNodeFixture leader = nodes.get(0);
    ClusterNodeFixture cutOff = nodes.get(1);
    List<String> seeds = List.of(leader.address());
    TestConditionPoller.holds(
        "the DIR has formed",
        LIMIT,
        () -> nodes.stream().allMatch(n -> n.dirJoined.toCompletableFuture().isDone()));
    leader.breakLinkTo(cutOff);
    TestConditionPoller.holds(
        "the link is broken",
        LIMIT,
        () -> PeerLinks.get(leader.system).broken().contains(cutOff.id));

    for (int number = 4; number < 10; number++) {
      // Its address is higher, so that the leader stays.
      ActorSystem<?> joined =
          ClusterMemberLifecycle.start(
              new ClusterJoinSettings(
                  "127.0.0.2",
                  0,
                  new NodeId(new UUID(0, number)),
                  Set.of(Role.OSD),
                  seeds,
                  List.of(),
                  ClusterIdentityStore.NONE,
                  ClusterNodeFixture.config(number, dir, CONFIG)),
              TlsContext.NONE,
              LIMIT,
              _ -> {});
      try {
        TestConditionPoller.holds(
            "the leader is the same",
            LIMIT,
            () ->
                NodeAddresses.address(leader.address())
                    .equals(Cluster.get(joined.classicSystem()).state().getLeader()));
      } finally {
        joined.terminate();
        joined.getWhenTerminated().toCompletableFuture().join();
      }
    }
  }

  /** The survivor can evict the other failed node only with the vote of the one that returns. */
  @Test
  void oneOfTwoFailedDirMembersReturns() throws Exception {
    ClusterNodeFixture first = node(1, Role.DIR, 0);
    ClusterNodeFixture second = node(2, Role.DIR, 0, first.address());
    ClusterNodeFixture survivor = node(3, Role.DIR, 0, first.address());
    nodes.forEach(
        n ->
            TestConditionPoller.holds(
                "it is registered",
                LIMIT,
                () -> n.dirJoined.toCompletableFuture().isDone() && n.registry().isOnline(n.id)));
    int port = second.port();
    ClusterNodeFixture.closeAll(List.of(first, second));
    TestConditionPoller.holds(
        "both are missed", LIMIT, () -> !survivor.reaches(1) && !survivor.reaches(2));

    ClusterNodeFixture restarted = node(2, Role.DIR, port, survivor.address());

    TestConditionPoller.holds(
        "the DIR serves", LIMIT, () -> restarted.registry().isOnline(survivor.id));
  }

  @Test
  void aNodeStartsItsShardsWithoutTheCoordinator() throws Exception {
    // This member is the oldest, but never starts a coordinator, as if it had died just now.
    ActorSystem<?> oldest = ClusterNodeFixture.join(1, Set.of(Role.OSD), dir, 0, CONFIG);
    try {
      ClusterNodeFixture osd = node(2, Role.OSD, 0, NodeAddresses.addressOf(oldest));

      TestConditionPoller.holds(
          "its shards run",
          LIMIT,
          () -> osd.getsReplyFrom(2) && osd.hosts(ShardedEntityTypes.LEASE));
      osd.leave();
    } finally {
      oldest.terminate();
      oldest.getWhenTerminated().toCompletableFuture().join();
    }
  }

  @Test
  void oneOfTwoMembershipsWithoutAMajorityGivesWay() throws Exception {
    ActorSystem<?> higher;
    int port;
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress("127.0.0.2", 0));
      port = reserved.getLocalPort();
      higher = bootstrap(3, 0, List.of("127.0.0.2:" + port));
    }
    List<ActorSystem<?>> systems = new ArrayList<>(List.of(higher));
    try {
      systems.add(bootstrap(2, port, List.of()));
      TestConditionPoller.holds(
          "the node with the higher address stops",
          LIMIT,
          () -> Cluster.get(higher.classicSystem()).isTerminated());
    } finally {
      systems.forEach(ActorSystem::terminate);
      systems.forEach(s -> s.getWhenTerminated().toCompletableFuture().join());
    }
  }

  private ActorSystem<?> bootstrap(int number, int port, List<String> peers)
      throws InterruptedException {
    var identity =
        new ClusterIdentityStore() {
          @Override
          public Optional<UUID> cluster() {
            return Optional.of(new UUID(1, 1));
          }

          @Override
          public void saveClusterId(UUID cluster) {}
        };
    return ClusterMemberLifecycle.start(
        new ClusterJoinSettings(
            "127.0.0." + number,
            port,
            new NodeId(new UUID(0, number)),
            Set.of(Role.DIR),
            List.of(),
            peers,
            identity,
            ClusterNodeFixture.config(number, dir, CONFIG)),
        TlsContext.NONE,
        LIMIT,
        _ -> {});
  }
}
