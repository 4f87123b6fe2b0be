package io.troupe.sharding;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.remote.FailureDetectorRegistry;

/** Determines the node id and reachability of Pekko cluster members. */
public final class PekkoMemberInspector {
  private PekkoMemberInspector() {}

  /** The member's node id; empty if it is not a Troupe node. */
  public static Optional<NodeId> nodeOf(Member member) {
    return ShardOwnerResolver.nodeOf(member.getRoles());
  }

  /**
   * Whether the member is reachable. One that a peer has marked unreachable still is if this
   * process reaches it, so a single broken link does not affect other nodes.
   */
  public static boolean isReachable(Cluster cluster, Member member) {
    if (!cluster.state().getUnreachable().contains(member)) {
      return true;
    }
    FailureDetectorRegistry<Address> own = cluster.failureDetector();
    return own.isMonitoring(member.address()) && own.isAvailable(member.address());
  }

  /**
   * Whether a node is a current DIR member. A node with role dir may also be a future or former
   * one.
   */
  public static boolean isDirMember(Member m, List<NodeId> dirMembers) {
    return m.hasRole(Role.DIR.label())
        && (dirMembers.isEmpty() || nodeOf(m).filter(dirMembers::contains).isPresent());
  }

  /** The number of DIR members, taken from the cluster roles if the membership is unknown. */
  public static int dirMemberCount(Cluster cluster, List<NodeId> dirMembers) {
    if (!dirMembers.isEmpty()) {
      return dirMembers.size();
    }
    int most = 1;
    for (Member m : cluster.state().getMembers()) {
      most = Math.max(most, DirServiceReplicaCount.ofRoles(m.getRoles()));
    }
    return most;
  }
}
