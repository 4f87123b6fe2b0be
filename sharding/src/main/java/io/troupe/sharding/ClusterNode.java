package io.troupe.sharding;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.directory.DirReplicaCount;
import io.troupe.sharding.joining.ClusterJoiner;
import io.troupe.sharding.link.NodePortServer;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.cluster.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops a process as a cluster member, and converts node addresses. */
public final class ClusterNode {
  /** The ActorSystem name, shared by all members and external clients. */
  public static final String SYSTEM = "troupe";

  /** The default port, as in application.conf. */
  public static final int PORT = 2551;

  private static final int MAX_PORT = 65_535;

  /** Three rounds of gossip. */
  private static final Duration LEAVE_GOSSIP_DELAY = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);

  private ClusterNode() {}

  /**
   * Starts the ActorSystem and joins the cluster.
   *
   * @throws IllegalStateException if the node has not joined within the limit; the ActorSystem is
   *     then terminated
   */
  public static ActorSystem<SpawnProtocol.Command> start(ClusterSettings s, Duration limit)
      throws InterruptedException {
    return start(s, limit, system -> {});
  }

  /**
   * Starts the ActorSystem, runs a callback, and joins the cluster.
   *
   * @param beforeJoin must succeed before other nodes see this one; an exception terminates the
   *     ActorSystem
   */
  public static ActorSystem<SpawnProtocol.Command> start(
      ClusterSettings s, Duration limit, Consumer<ActorSystem<?>> beforeJoin)
      throws InterruptedException {
    return start(s, TlsContext.NONE, limit, beforeJoin);
  }

  /** Starts a node that has a key, and joins the cluster. */
  public static ActorSystem<SpawnProtocol.Command> start(
      ClusterSettings s, TlsContext tlsContext, Duration limit, Consumer<ActorSystem<?>> beforeJoin)
      throws InterruptedException {
    List<String> roles = new ArrayList<>(s.roles().stream().map(Role::label).toList());
    roles.add(ShardOwnerResolver.nodeRole(s.node()));
    int replicas = DirReplicaCount.of(s.config());
    if (s.roles().contains(Role.DIR) && replicas > 1) {
      roles.add(DirReplicaCount.role(replicas));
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
    s.seeds().forEach(ClusterNode::address);
    ActorSystem<SpawnProtocol.Command> system = createSystem(config, tlsContext, s.node());
    boolean joined = false;
    try {
      NodePortServer.of(system).ifPresent(port -> port.start(system));
      beforeJoin.accept(system);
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
      Config own, TlsContext tlsContext, NodeId node) {
    Config config = own.withFallback(ConfigFactory.defaultReference());
    if (!ArteryTlsProvider.allowsLinks(config, tlsContext)) {
      return ActorSystem.create(
          SpawnProtocol.create(), SYSTEM, ArteryTlsProvider.setup(config, tlsContext));
    }
    NodePortServer port = NodePortServer.bind(config, tlsContext, node);
    boolean created = false;
    try {
      ActorSystem<SpawnProtocol.Command> system =
          ActorSystem.create(
              SpawnProtocol.create(),
              SYSTEM,
              ArteryTlsProvider.setup(port.configure(config), tlsContext).and(port));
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

  /** Parses {@code host:port}, or throws {@link IllegalArgumentException}. */
  public static Address address(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    String host = hostPort.substring(0, Math.max(0, colon));
    String port = hostPort.substring(colon + 1);
    boolean named = !host.isBlank() && (host.indexOf(':') < 0 || host.endsWith("]"));
    if (!named || !port.matches("[0-9]{1,5}") || Integer.parseInt(port) > MAX_PORT) {
      throw new IllegalArgumentException(
          "not an address (HOST or HOST:PORT, with an IPv6 address in brackets): " + hostPort);
    }
    return new Address("pekko", SYSTEM, host, Integer.parseInt(port));
  }

  /**
   * Normalizes user input to {@code host:port}, with {@link #PORT} as the default.
   *
   * @throws IllegalArgumentException if the input is not an address
   */
  public static String hostPort(String node) {
    boolean hasPort = node.lastIndexOf(':') > node.lastIndexOf(']');
    String complete = hasPort ? node : node + ":" + PORT;
    var unused = address(complete);
    return complete;
  }

  /**
   * The local address that routes to one of the given nodes, or 127.0.0.1 if there is no such
   * route.
   */
  public static String localHostFor(Collection<String> nodes) {
    for (String node : nodes) {
      InetSocketAddress other = socket(node);
      if (!other.isUnresolved()) {
        // Connecting a datagram socket sends nothing; the kernel only selects a route.
        try (DatagramSocket s = new DatagramSocket()) {
          s.connect(other);
          String host = s.getLocalAddress().getHostAddress().replaceFirst("%.*", "");
          return host.contains(":") ? "[" + host + "]" : host;
        } catch (IOException e) {
          LOG.debug("node={} event=no-way cause={}", node, e.getMessage());
        }
      }
    }
    return "127.0.0.1";
  }

  /** {@code host:port} that this process listens on. */
  public static String addressOf(ActorSystem<?> system) {
    return hostPort(Cluster.get(system.classicSystem()).selfAddress());
  }

  /** {@code host:port} of a member. */
  public static String hostPort(Address member) {
    return member.hostPort().replaceFirst("^.*@", "");
  }

  /** Resolves {@code host:port}. May block for the name lookup. */
  public static InetSocketAddress socket(String hostPort) {
    Address a = address(hostPort);
    return new InetSocketAddress(a.getHost().orElseThrow(), a.getPort().orElseThrow());
  }

  /** An actor that each node has below {@code /system}. */
  public static ActorSelection systemActor(ActorSystem<?> from, Address node, String name) {
    return from.classicSystem()
        .actorSelection(RootActorPath.apply(node, "/").child("system").child(name));
  }
}
