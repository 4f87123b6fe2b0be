package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.sharding.joining.ArteryNodeInfoClient;
import io.troupe.testkit.TestConditionPoller;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.remote.RARP;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Several nodes in this JVM, which leave, crash and come back. */
@Execution(ExecutionMode.CONCURRENT)
final class MultiNodeClusterTest {
  @TempDir Path dir;
  private final Deque<ClusterNodeFixture> nodes = new ArrayDeque<>();

  @AfterEach
  void stopAll() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private ClusterNodeFixture node(
      int number, Set<Role> roles, int port, String keys, String... seeds)
      throws InterruptedException {
    ClusterNodeFixture n = new ClusterNodeFixture(number, roles, dir, port, keys, seeds);
    nodes.push(n);
    return n;
  }

  private ClusterNodeFixture node(int number, Set<Role> roles, String... seeds)
      throws InterruptedException {
    return node(number, roles, 0, "", seeds);
  }

  private static void eventually(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + ClusterNodeFixture.LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as(what).isLessThan(end);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  @Test
  void survivorStaysUpAndDirNodeRejoins() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR));
    int port = head.port();
    ClusterNodeFixture survivor = node(2, Set.of(Role.OSD), head.address());
    eventually("registered", () -> survivor.registry().isOnline(survivor.id));
    ViewVersion before = survivor.awaitFreshView().version();

    head.crash();

    assertThatThrownBy(survivor::refreshed)
        .hasCauseInstanceOf(FsException.class)
        .hasMessageContaining("the DIR did not answer within 1 s");
    eventually("its own Replica is served", () -> survivor.getsReplyFrom(2));
    eventually("the head is missed", () -> !survivor.reaches(1));
    // Waits for twice the eviction timeout.
    assertThatThrownBy(survivor::awaitTermination).isInstanceOf(TimeoutException.class);
    ClusterNodeFixture again = node(1, Set.of(Role.DIR), port, "", survivor.address());
    eventually("one cluster", () -> again.sees(2) && again.registry().isOnline(survivor.id));
    assertThat(survivor.isTerminated()).isFalse();
    assertThat(survivor.awaitFreshView().version()).isGreaterThan(before);
  }

  /** The oldest OSD runs the shard coordinator, and stays a member while it is unreachable. */
  @Test
  void osdIsReachableWithoutShardCoordinator() throws Exception {
    // No node has role dir, so no node is evicted.
    ClusterNodeFixture head = node(1, Set.of(Role.GATEWAY));
    ClusterNodeFixture oldest = node(2, Set.of(Role.OSD), head.address());
    eventually("the head has heard of all shards so far", () -> isServedByRegion(head, 2));
    ClusterNodeFixture other = node(3, Set.of(Role.OSD), head.address());
    eventually(
        "its shard is placed before any request", () -> other.hosts(ShardedEntityTypes.REPLICA));

    oldest.crash();

    eventually("the other one answers", () -> head.getsReplyFrom(3));
  }

  /** A membership change pauses its group until other nodes have closed the lease's old view. */
  @Test
  void aLeaseViewIsClosedWithoutShardCoordinator() throws Exception {
    ClusterNodeFixture oldest = node(1, Set.of(Role.GATEWAY));
    ClusterNodeFixture master = node(2, Set.of(Role.OSD), oldest.address());
    eventually("the master's shard is placed", () -> master.hosts(ShardedEntityTypes.LEASE));
    ClusterNodeFixture voter = node(3, Set.of(Role.OSD), oldest.address());
    eventually("the voter's shard is placed", () -> voter.hosts(ShardedEntityTypes.LEASE));
    CompletableFuture<LeaseReply> reply = new CompletableFuture<>();
    ActorRef<LeaseReply> replyTo =
        master.system.systemActorOf(
            Behaviors.<LeaseReply>receiveMessage(
                message -> {
                  reply.complete(message);
                  return Behaviors.same();
                }),
            "closer",
            Props.empty());
    LeasedResourceId cell = new LeasedResourceId("group");

    oldest.crash();

    eventually(
        "the voter answers",
        () -> {
          master.entities.tell(voter.id, cell, new LeaseCommand.Close(cell, 1, replyTo));
          return reply.isDone();
        });
    assertThat(reply.join())
        .isInstanceOfSatisfying(
            LeaseReply.Closed.class, closed -> assertThat(closed.node()).isEqualTo(voter.id));
  }

  private static boolean isServedByRegion(ClusterNodeFixture asker, int owner) {
    return asker
        .askReplicaViaRegion(owner, Duration.ofMillis(500))
        .handle((number, failure) -> failure == null)
        .toCompletableFuture()
        .join();
  }

  @Test
  void dirEvictsCrashedNode() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR));
    ClusterNodeFixture second = node(2, Set.of(Role.OSD), head.address());
    ClusterNodeFixture third = node(3, Set.of(Role.OSD), head.address());

    second.crash();

    eventually("taken out", () -> !head.sees(2) && !third.sees(2));
    assertThat(head.isTerminated() || third.isTerminated()).isFalse();
  }

  /** The operator's decision overrides the TCP probe. */
  @Test
  void decommissionedNodeIsEvictedImmediately() throws Throwable {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR), 0, "troupe.node.stuck-after = 1h");
    ClusterNodeFixture second = node(2, Set.of(Role.OSD), head.address());
    eventually("registered", () -> head.registry().isOnline(second.id));
    int port = second.port();
    second.crash();
    // An open port makes the process look hung.
    try (ServerSocket listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
      eventually("offline", () -> !head.awaitFreshView().service(second.id).orElseThrow().online());
      assertThat(head.sees(2)).as("taken out from " + listener).isTrue();

      CompletionStage<Result<Done>> answer =
          head.entities.ask(
              (ActorRef<Result<Done>> r) -> new DirServiceCommand.GiveUpNode(second.id, r),
              ClusterNodeFixture.LIMIT);
      ClusterNodeFixture.await(answer).orThrow();

      eventually("taken out", () -> !head.sees(2));
    }
  }

  @Test
  void nodeAtNewAddressReplacesItsPreviousIncarnation() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR), 0, "troupe.node.down-after = 1h");
    node(2, Set.of(Role.OSD), head.address()).crash();

    node(2, Set.of(Role.OSD), head.address());

    eventually("served again", () -> head.getsReplyFrom(2));
  }

  /** This happens if a data directory was copied. */
  @Test
  void refusesASecondProcessOfANodeThatRuns() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR));
    ClusterNodeFixture original = node(2, Set.of(Role.OSD), head.address());
    eventually("served", () -> head.getsReplyFrom(2));

    assertThatThrownBy(
            () ->
                new ClusterNodeFixture(
                        2, Set.of(Role.OSD), dir.resolve("copy"), 0, "", head.address())
                    .close())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("is already in use at")
        .hasMessageContaining(original.address());

    eventually("still served", () -> head.getsReplyFrom(2));
    assertThat(original.isTerminated()).isFalse();
  }

  @Test
  void refusesSecondDir() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR));
    ClusterNodeFixture other = node(2, Set.of(Role.OSD), head.address());
    assertThatThrownBy(() -> node(3, Set.of(Role.DIR), head.address()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("has role dir already");

    head.leave();
    eventually("the head is gone", () -> !other.sees(1));

    assertThatThrownBy(() -> node(3, Set.of(Role.DIR), other.address()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("second, empty registry");
    eventually("who was refused is gone", () -> !other.sees(3));
    // An explicitly requested first DIR is accepted.
    node(4, Set.of(Role.DIR), 0, "troupe.directory.create = true", other.address());
  }

  /**
   * Artery never recovers here, as after an outage in which both sides have quarantined each other.
   */
  @Test
  void nodeThatIsCutOffLearnsOfItsEvictionOverANewConnection() throws Exception {
    ClusterNodeFixture head = node(1, Set.of(Role.DIR));
    ClusterNodeFixture cutOff =
        node(2, Set.of(Role.OSD), 0, "pekko.remote.artery.advanced.test-mode = on", head.address());
    eventually(
        "it knows its cluster",
        () ->
            ArteryNodeInfoClient.ask(head.system, cutOff.address())
                .toCompletableFuture()
                .join()
                .cluster()
                .isPresent());

    cutOff.breakLinkTo(head);

    eventually("it is evicted", () -> !head.sees(2));
    eventually("it stops", cutOff::isTerminated);
    assertThat(head.isTerminated()).isFalse();
  }

  /** All nodes still reach the DIR, which restarts the one with the most quarantines. */
  @Test
  void nodeThatSeveralMembersHaveQuarantinedStopsInOrderToRejoin() throws Exception {
    String patient = "pekko.cluster.failure-detector.acceptable-heartbeat-pause = 15s";
    ClusterNodeFixture head = node(1, Set.of(Role.DIR), 0, patient);
    ClusterNodeFixture quarantined = node(2, Set.of(Role.OSD), 0, patient, head.address());
    List<ClusterNodeFixture> others = new ArrayList<>();
    for (int id = 3; id <= 5; id++) {
      ClusterNodeFixture other = node(id, Set.of(Role.OSD), 0, patient, head.address());
      eventually("the OSDs talk to each other", () -> other.getsReplyFrom(2));
      others.add(other);
    }
    var peer = Cluster.get(quarantined.system.classicSystem()).selfUniqueAddress();

    // With most of its peers unreachable, a slow node could take itself for isolated.
    for (ClusterNodeFixture other : others.subList(0, 2)) {
      ((RARP) RARP.get(other.system.classicSystem()))
          .provider()
          .quarantine(peer.address(), scala.Option.apply(peer.longUid()), "a reset");
    }

    TestConditionPoller.holds(
        "the quarantined OSD stops", Duration.ofMinutes(3), quarantined::isTerminated);
    assertThat(head.isTerminated()).isFalse();
    assertThat(others).noneMatch(ClusterNodeFixture::isTerminated);
  }
}
