package io.troupe.sharding;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.security.TlsContext;
import io.troupe.lsm.pekko.LsmPluginConfig;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.directory.DirServiceRole;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.joining.ClusterIdentityStore;
import io.troupe.sharding.joining.ClusterJoinSettings;
import io.troupe.sharding.joining.ClusterMemberLifecycle;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.cluster.sharding.typed.GetShardRegionState;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * A node in this JVM, with the shipped configuration but shorter timeouts. Its stub Replicas reply
 * with the node's number.
 */
final class ClusterNodeFixture implements AutoCloseable {
  static final Duration LIMIT = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(500);

  private static final String FASTER =
      """
      troupe.node { host = "127.0.0.1", down-after = 1s, stuck-after = 1s }
      troupe.directory { heartbeat-interval = 200ms, offline-after = 2s, request-timeout = 1s }
      lsm-journal.store { wal-segment-size = 1MiB, memtable-size = 2MiB, reserve = 8MiB }
      pekko.coordinated-shutdown.run-by-actor-system-terminate = off
      pekko.cluster {
        seed-node-timeout = 500ms
        retry-unsuccessful-join-after = 500ms
        failure-detector { heartbeat-interval = 200ms, acceptable-heartbeat-pause = 1s }
        sharding.rebalance-interval = 500ms
      }
      """;

  final NodeId id;
  final ActorSystem<?> system;
  final Entities entities;

  /** Completes when a node with role dir has joined the DIR's group. */
  final CompletionStage<Done> dirJoined;

  /** Starts a node, with configuration overrides that take precedence over all other settings. */
  ClusterNodeFixture(
      int number, Set<Role> roles, Path data, int port, String overrides, String... seeds)
      throws InterruptedException {
    id = new NodeId(new UUID(0, number));
    // Tests restart nodes on their port, which another socket could take if it were ephemeral.
    system = join(number, roles, data, port == 0 ? FreePortFinder.find() : port, overrides, seeds);
    boolean started = false;
    try {
      DirServiceRole directory = new DirServiceRole(system);
      List<HostedEntitySpec<?>> hostings = new ArrayList<>();
      if (roles.contains(Role.DIR)) {
        hostings.add(directory.hosting(id));
      }
      if (roles.contains(Role.OSD)) {
        hostings.add(replicas(number));
      }
      entities = Entities.start(system, id, () -> describe(roles), hostings);
      directory.started(entities);
      CompletionStage<Done> part = CompletableFuture.completedFuture(Done.DONE);
      if (directory.isReplicated()) {
        ReplicationGroupHost replicationGroupHost =
            ReplicationGroupHost.start(system, id, entities, LsmStores.get(system).store());
        if (roles.contains(Role.DIR)) {
          part = directory.participate(entities, replicationGroupHost);
        }
      }
      dirJoined = part;
      started = true;
    } finally {
      if (!started) {
        leave();
      }
    }
  }

  static Config config(int number, Path data, String overrides) {
    return ConfigFactory.parseString(overrides)
        .withFallback(ConfigFactory.parseString(FASTER))
        .withFallback(LsmPluginConfig.forDirectory(data.resolve("node" + number)))
        .withFallback(ConfigFactory.parseFile(new File("../application.conf")))
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }

  /** Starts a member that hosts nothing. */
  static ActorSystem<?> join(
      int number, Set<Role> roles, Path data, int port, String overrides, String... seeds)
      throws InterruptedException {
    return ClusterMemberLifecycle.start(
        new ClusterJoinSettings(
            "127.0.0.1",
            port,
            new NodeId(new UUID(0, number)),
            roles,
            List.of(seeds),
            List.of(),
            ClusterIdentityStore.NONE,
            config(number, data, overrides)),
        TlsContext.NONE,
        LIMIT,
        system -> {
          if (roles.contains(Role.DIR)) {
            ClusterViewCache.get(system)
                .assumeDirMembers(
                    LocalClusterCatalogReader.recordedMembers(
                        system, new NodeId(new UUID(0, number))));
          }
        });
  }

  /** Drops all messages to and from the other node. Needs Artery's test mode. */
  @SuppressWarnings("deprecation") // Artery's test mode takes the commands of classic remoting
  void breakLinkTo(ClusterNodeFixture other) {
    var provider =
        (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
    provider
        .transport()
        .managementCommand(
            new ThrottlerTransportAdapter.SetThrottle(
                NodeAddresses.address(other.address()),
                ThrottlerTransportAdapter.bothDirection(),
                ThrottlerTransportAdapter.blackholeThrottleMode()));
  }

  private NodeRegistration describe(Set<Role> roles) {
    List<Role> sorted = roles.stream().sorted().toList();
    return NodeRegistrationFixtures.create(
        id, sorted, address(), StreamEndpoints.of(sorted), 100, 10);
  }

  private static HostedEntitySpec<ReplicaCommand> replicas(int number) {
    Behavior<ReplicaCommand> numbered =
        Behaviors.receive(ReplicaCommand.class)
            .onMessage(
                ReplicaCommand.Describe.class,
                d -> {
                  d.replyTo().tell(Result.ok(new ReplicaObjectSummary(number, 0, List.of(), 0)));
                  return Behaviors.same();
                })
            .onMessage(Stop.class, s -> Behaviors.stopped())
            .build();
    return new HostedEntitySpec<>(
        ShardedEntityTypes.REPLICA, context -> numbered, new Stop(), 100, "");
  }

  private record Stop() implements ReplicaCommand.Local {}

  String address() {
    return NodeAddresses.addressOf(system);
  }

  int port() {
    return Cluster.get(system.classicSystem()).selfAddress().getPort().orElseThrow();
  }

  ClusterViewCache registry() {
    return ClusterViewCache.get(system);
  }

  /** Asks a Replica on the given node, and returns the number of the node that replied. */
  CompletionStage<Integer> askReplica(int owner, Duration limit) {
    FileId file = new FileId(new VolumeId(new UUID(1, 1)), 7);
    CompletionStage<Result<ReplicaObjectSummary>> answer =
        entities.ask(
            OsdId.of(new NodeId(new UUID(0, owner))),
            file,
            (ActorRef<Result<ReplicaObjectSummary>> r) -> new ReplicaCommand.Describe(r),
            limit);
    return answer.thenApply(r -> r.orThrow().truncateEpoch());
  }

  /** Whether the node of that number answers for its Replica now. */
  boolean getsReplyFrom(int owner) {
    try {
      return askReplica(owner, SHORT).toCompletableFuture().join() == owner;
    } catch (CompletionException e) {
      return false;
    }
  }

  /**
   * Like {@link #askReplica}, but through the shard region, without checking that the owner is
   * reachable.
   */
  CompletionStage<Integer> askReplicaViaRegion(int owner, Duration limit) {
    FileId file = new FileId(new VolumeId(new UUID(1, 1)), 7);
    CompletionStage<Result<ReplicaObjectSummary>> answer =
        ClusterSharding.get(system)
            .entityRefFor(
                ShardedEntityTypes.REPLICA,
                ShardedEntityIds.replica(
                    OsdId.of(new NodeId(new UUID(0, owner))), new NodeId(new UUID(0, owner)), file))
            .ask(
                (ActorRef<Result<ReplicaObjectSummary>> r) -> new ReplicaCommand.Describe(r),
                limit);
    return answer.thenApply(r -> r.orThrow().truncateEpoch());
  }

  /** Whether this node's shard of the type has been placed. */
  boolean hosts(EntityTypeKey<?> type) {
    CompletionStage<ShardRegion.CurrentShardRegionState> state =
        AskPattern.ask(
            ClusterSharding.get(system).shardState(),
            r -> new GetShardRegionState(type, r),
            LIMIT,
            system.scheduler());
    return !state.toCompletableFuture().join().getShards().isEmpty();
  }

  boolean sees(int number) {
    return members().contains(new NodeId(new UUID(0, number)));
  }

  private List<NodeId> members() {
    List<NodeId> found = new ArrayList<>();
    Cluster.get(system.classicSystem())
        .state()
        .getMembers()
        .forEach(m -> PekkoMemberInspector.nodeOf(m).ifPresent(found::add));
    return found;
  }

  ClusterView refreshed() {
    return registry().refresh().toCompletableFuture().join();
  }

  /** Like {@link #refreshed}, but repeats a request that times out on a busy machine. */
  ClusterView awaitFreshView() {
    TestConditionPoller.holds(
        "a view from the DIR",
        LIMIT,
        () -> {
          refreshed();
          return true;
        });
    return registry().view();
  }

  boolean reaches(int number) {
    Cluster cluster = Cluster.get(system.classicSystem());
    for (Member m : cluster.state().getMembers()) {
      if (PekkoMemberInspector.nodeOf(m).filter(new NodeId(new UUID(0, number))::equals).isPresent()
          && PekkoMemberInspector.isReachable(cluster, m)) {
        return true;
      }
    }
    return false;
  }

  /** Throws {@link TimeoutException} if the node still runs after twice the eviction timeout. */
  void awaitTermination() throws InterruptedException, ExecutionException, TimeoutException {
    system.getWhenTerminated().toCompletableFuture().get(2, TimeUnit.SECONDS);
  }

  boolean isTerminated() {
    return system.getWhenTerminated().toCompletableFuture().isDone();
  }

  /** Terminates without notifying peers, like a killed process. */
  void crash() {
    system.terminate();
    try {
      system.getWhenTerminated().toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  /** Leaves the cluster gracefully. */
  void leave() throws InterruptedException {
    if (!ClusterMemberLifecycle.stop(system, LIMIT)) {
      throw new AssertionError("did not stop");
    }
  }

  /** Closes the nodes concurrently, since closing is mostly waiting. */
  static void closeAll(Collection<ClusterNodeFixture> nodes) {
    nodes.forEach(n -> n.system.terminate());
    nodes.forEach(ClusterNodeFixture::close);
  }

  @Override
  public void close() {
    crash();
  }

  /** Waits for a stage's result, and rethrows a failure unwrapped. */
  static <T> T await(CompletionStage<T> stage) throws Throwable {
    try {
      return stage.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw e.getCause();
    }
  }
}
