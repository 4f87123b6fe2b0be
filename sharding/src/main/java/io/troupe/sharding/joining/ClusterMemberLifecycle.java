package io.troupe.sharding.joining;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.DirServiceReplicaCount;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.PekkoMemberInspector;
import io.troupe.sharding.ShardOwnerResolver;
import io.troupe.sharding.link.NodeConnectionListener;
import io.troupe.sharding.reachability.LinkMonitorActor;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.cluster.Cluster;

/** Starts and stops a process as a cluster member. */
public final class ClusterMemberLifecycle {
  /** Three rounds of gossip. */
  private static final Duration LEAVE_GOSSIP_DELAY = Duration.ofSeconds(1);

  private ClusterMemberLifecycle() {}

  /**
   * Starts the ActorSystem and joins the cluster.
   *
   * @param beforeJoin must succeed before other nodes see this one; an exception terminates the
   *     ActorSystem
   * @throws IllegalStateException if the node has not joined within the limit; the ActorSystem is
   *     then terminated
   */
  public static ActorSystem<SpawnProtocol.Command> start(
      ClusterJoinSettings s,
      TlsContext tlsContext,
      Duration limit,
      Consumer<ActorSystem<?>> beforeJoin)
      throws InterruptedException {
    return start(s, tlsContext, PolicyRegistry.withBuiltIn(List.of()), limit, beforeJoin);
  }

  /**
   * Like {@link #start(ClusterJoinSettings, TlsContext, Duration, Consumer)}, for a node that has
   * loaded plug-ins.
   */
  public static ActorSystem<SpawnProtocol.Command> start(
      ClusterJoinSettings s,
      TlsContext tlsContext,
      PolicyRegistry policies,
      Duration limit,
      Consumer<ActorSystem<?>> beforeJoin)
      throws InterruptedException {
    List<String> roles = new ArrayList<>(s.roles().stream().map(Role::label).toList());
    roles.add(ShardOwnerResolver.nodeRole(s.node()));
    roles.add(PekkoMemberInspector.protocolRole());
    int replicas = DirServiceReplicaCount.of(s.config());
    if (s.roles().contains(Role.DIR) && replicas > 1) {
      roles.add(DirServiceReplicaCount.role(replicas));
    }
    Config config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko.actor.provider",
                    "cluster",
                    "pekko.remote.artery.canonical.hostname",
                    s.host(),
                    "pekko.remote.artery.canonical.port",
                    s.port(),
                    "pekko.cluster.roles",
                    roles))
            .withFallback(s.config());
    s.seeds().forEach(NodeAddresses::address);
    ActorSystem<SpawnProtocol.Command> system =
        createSystem(config, tlsContext, policies, s.node());
    boolean joined = false;
    try {
      NodeConnectionListener.of(system).ifPresent(port -> port.start(system));
      beforeJoin.accept(system);
      LinkMonitorActor.start(system);
      ClusterJoiner.join(system, s, limit);
      joined = true;
      return system;
    } finally {
      if (!joined) {
        // Do not wait, since the thread may have been interrupted. The system terminates
        // asynchronously.
        system.terminate();
      }
    }
  }

  private static ActorSystem<SpawnProtocol.Command> createSystem(
      Config own, TlsContext tlsContext, PolicyRegistry policies, NodeId node) {
    Config config = own.withFallback(ConfigFactory.defaultReference());
    if (!ArteryTlsProvider.allowsLinks(config, tlsContext)) {
      return ActorSystem.create(
          SpawnProtocol.create(),
          NodeAddresses.SYSTEM,
          ArteryTlsProvider.setup(config, tlsContext).and(policies));
    }
    NodeConnectionListener port = NodeConnectionListener.bind(config, tlsContext, node);
    boolean created = false;
    try {
      ActorSystem<SpawnProtocol.Command> system =
          ActorSystem.create(
              SpawnProtocol.create(),
              NodeAddresses.SYSTEM,
              ArteryTlsProvider.setup(port.configure(config), tlsContext).and(port).and(policies));
      created = true;
      return system;
    } finally {
      if (!created) {
        port.close();
      }
    }
  }

  /**
   * Leaves the cluster and terminates, all within the limit.
   *
   * @return false if it has not ended by then
   */
  public static boolean stop(ActorSystem<?> system, Duration limit) throws InterruptedException {
    Cluster cluster = Cluster.get(system.classicSystem());
    // Peers must learn of the leave before the regions hand off their shards. Otherwise they would
    // buffer messages and deliver them when this node returns.
    cluster.leave(cluster.selfAddress());
    boolean ended = awaitTermination(system, min(LEAVE_GOSSIP_DELAY, limit));
    if (!ended) {
      var unused =
          CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterLeavingReason());
      ended = awaitTermination(system, limit.minus(min(LEAVE_GOSSIP_DELAY, limit)));
    }
    return ended;
  }

  private static Duration min(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  private static boolean awaitTermination(ActorSystem<?> system, Duration limit)
      throws InterruptedException {
    try {
      system.getWhenTerminated().toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException("the actor system has ended with a failure", e);
    }
  }
}
