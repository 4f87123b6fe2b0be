package io.troupe.sharding;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Tracks which nodes are up and reachable. A message to any other node would be buffered and
 * executed when that node returns, long after its sender gave up. Thread-safe, with lock-free
 * reads.
 */
final class ReachabilityTracker {
  /** Polling is needed because an event may arrive before the cluster state reflects it. */
  private static final Duration REFRESH_INTERVAL = Duration.ofMillis(500);

  private final Cluster cluster;
  private volatile ReachableNodes reachableNodes;

  private record ReachableNodes(Set<NodeId> nodes, DirNodes dirNodes) {}

  /**
   * The reachable DIR nodes.
   *
   * @param nodes the nodes with role dir
   * @param replicated whether they form a group with one master
   */
  record DirNodes(List<NodeId> nodes, boolean replicated) {}

  private record Refresh() {}

  private ReachabilityTracker(Cluster cluster) {
    this.cluster = cluster;
    this.reachableNodes = readClusterState(cluster);
  }

  static ReachabilityTracker start(ActorSystem<?> system) {
    ReachabilityTracker p = new ReachabilityTracker(Cluster.get(system.classicSystem()));
    system.systemActorOf(p.watcher(), "presence", Props.empty());
    return p;
  }

  boolean isReachable(NodeId node) {
    return reachableNodes.nodes().contains(node);
  }

  DirNodes dirNodes() {
    return reachableNodes.dirNodes();
  }

  private Behavior<Object> watcher() {
    return Behaviors.setup(
        context -> {
          cluster.subscribe(
              Adapter.toClassic(context.getSelf()),
              ClusterEvent.initialStateAsEvents(),
              ClusterEvent.MemberEvent.class,
              ClusterEvent.ReachabilityEvent.class);
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Refresh(), REFRESH_INTERVAL);
                return Behaviors.receive(Object.class)
                    .onAnyMessage(
                        eventOrRefresh -> {
                          reachableNodes = readClusterState(cluster);
                          return Behaviors.same();
                        })
                    .build();
              });
        });
  }

  private static ReachableNodes readClusterState(Cluster cluster) {
    Set<NodeId> nodes = new HashSet<>();
    List<NodeId> dirNodes = new ArrayList<>();
    boolean replicated = false;
    for (Member m : cluster.state().getMembers()) {
      if (m.status().equals(MemberStatus.up()) && PekkoMemberInspector.isReachable(cluster, m)) {
        PekkoMemberInspector.nodeOf(m).ifPresent(nodes::add);
        if (m.hasRole(Role.DIR.label())) {
          PekkoMemberInspector.nodeOf(m).ifPresent(dirNodes::add);
          replicated |= DirServiceReplicaCount.ofRoles(m.getRoles()) > 1;
        }
      }
    }
    return new ReachableNodes(Set.copyOf(nodes), new DirNodes(List.copyOf(dirNodes), replicated));
  }
}
