package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/**
 * Routes messages directly to a system actor on other nodes. It bypasses shard regions, which would
 * buffer messages for an unreachable node and deliver them when stale. Thread-safe.
 */
public final class RemoteSystemActorRouter<M> {
  private static final long REFRESH_NANOS = Duration.ofMillis(500).toNanos();

  private final Cluster cluster;
  private final ActorRefResolver resolver;
  private final String name;
  private volatile CachedRoutes<M> cached =
      new CachedRoutes<>(Map.of(), System.nanoTime() - REFRESH_NANOS);

  private record CachedRoutes<M>(Map<NodeId, ActorRef<M>> routes, long at) {}

  /**
   * Creates a router.
   *
   * @param name the actor's name below {@code /system}
   */
  public RemoteSystemActorRouter(ActorSystem<?> system, String name) {
    this.cluster = Cluster.get(system.classicSystem());
    this.resolver = ActorRefResolver.get(system);
    this.name = name;
  }

  /** Sends a message, or drops it if the node is not a cluster member. */
  public void send(NodeId to, M message) {
    ActorRef<M> route = routes().get(to);
    if (route != null) {
      route.tell(message);
    }
  }

  /** The actor on a node; empty if the node is not a cluster member. */
  public Optional<ActorRef<M>> to(NodeId node) {
    return Optional.ofNullable(routes().get(node));
  }

  /** Sends to all members. */
  public void sendAll(M message) {
    routes().values().forEach(route -> route.tell(message));
  }

  private Map<NodeId, ActorRef<M>> routes() {
    CachedRoutes<M> s = cached;
    long now = System.nanoTime();
    if (now - s.at() >= REFRESH_NANOS) {
      s = new CachedRoutes<>(resolveRoutes(s.routes()), now);
      cached = s;
    }
    return s.routes();
  }

  /** Resolves the actor on all members, including leaving ones, which still exchange messages. */
  private Map<NodeId, ActorRef<M>> resolveRoutes(Map<NodeId, ActorRef<M>> before) {
    Map<NodeId, Member> newest = new HashMap<>();
    for (Member m : cluster.state().getMembers()) {
      // If a node restarted at another address, its previous incarnation may still be a member.
      PekkoMemberInspector.nodeOf(m)
          .ifPresent(node -> newest.merge(node, m, (a, b) -> a.isOlderThan(b) ? b : a));
    }
    Map<NodeId, ActorRef<M>> found = new HashMap<>();
    newest.forEach(
        (node, m) -> {
          String path = m.address() + "/system/" + name;
          ActorRef<M> known = before.get(node);
          found.put(
              node,
              known != null && known.path().toString().equals(path)
                  ? known
                  : resolver.resolveActorRef(path));
        });
    return Map.copyOf(found);
  }
}
