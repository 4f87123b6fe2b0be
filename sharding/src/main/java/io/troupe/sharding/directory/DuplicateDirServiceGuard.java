package io.troupe.sharding.directory;

import com.typesafe.config.Config;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.DirServiceReplicaCount;
import io.troupe.sharding.PekkoMemberInspector;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/** Prevents a cluster from accidentally getting a second DIR catalog. */
public final class DuplicateDirServiceGuard {
  private DuplicateDirServiceGuard() {}

  /**
   * Throws {@link IllegalStateException} if this node has role dir but cannot hold the cluster's
   * DIR: other DIR nodes have another replica count, or another node holds an unreplicated DIR. The
   * latter is assumed if this node has no DIR state and joined a cluster that others started. For a
   * replicated DIR, the bootstrap protocol makes the final decision.
   */
  public static void check(ActorSystem<?> system, NodeId self) {
    Cluster cluster = Cluster.get(system.classicSystem());
    if (!cluster.getSelfRoles().contains(Role.DIR.label())) {
      return;
    }
    int replicas = DirServiceReplicaCount.of(system.settings().config());
    Optional<String> refusal = LocalClusterCatalogReader.checkReplicaCount(system, replicas);
    if (refusal.isPresent()) {
      throw new IllegalStateException(refusal.get());
    }
    if (replicas == 1) {
      checkOnlyDir(system, cluster, self);
    } else {
      checkSameReplicaCount(cluster, self, replicas);
    }
  }

  private static void checkSameReplicaCount(Cluster cluster, NodeId self, int replicas) {
    for (Member m : cluster.state().getMembers()) {
      boolean other = PekkoMemberInspector.nodeOf(m).filter(self::equals).isEmpty();
      int peerReplicas = DirServiceReplicaCount.ofRoles(m.getRoles());
      if (other && m.hasRole(Role.DIR.label()) && peerReplicas != replicas) {
        throw new IllegalStateException(
            "troupe.directory.replicas is %d here, but %d on node %s; use the same value on all nodes with role dir"
                .formatted(replicas, peerReplicas, m.address().hostPort()));
      }
    }
  }

  private static void checkOnlyDir(ActorSystem<?> system, Cluster cluster, NodeId self) {
    boolean joined = false;
    for (Member m : cluster.state().getMembers()) {
      boolean other = PekkoMemberInspector.nodeOf(m).filter(self::equals).isEmpty();
      if (other && m.hasRole(Role.DIR.label())) {
        int peerReplicas = DirServiceReplicaCount.ofRoles(m.getRoles());
        if (peerReplicas > 1) {
          throw new IllegalStateException(
              "troupe.directory.replicas is 1 here, but %d on node %s; use the same value on all nodes with role dir"
                  .formatted(peerReplicas, m.address().hostPort()));
        }
        throw new IllegalStateException(
            "node "
                + m.address().hostPort()
                + " has role dir already; a cluster has exactly one such node unless troupe.directory.replicas is 3 or more");
      }
      joined |= other && m.isOlderThan(cluster.selfMember());
    }
    Config config = system.settings().config();
    if (joined
        && !config.getBoolean("troupe.directory.create")
        && LocalClusterCatalogReader.isEmpty(system)) {
      throw new IllegalStateException(
          "this node has no DIR state and would create a second, empty registry of nodes and"
              + " volumes in this cluster; start the node that holds the DIR instead, or, if the"
              + " cluster never had a DIR, start this node once with"
              + " -Dtroupe.directory.create=true");
    }
  }
}
