package io.troupe.sharding;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.remote.FailureDetectorRegistry;

/** Determines the node id and reachability of Pekko cluster members. */
public final class PekkoMemberInspector {
  private static final String PROTOCOL_ROLE = "protocol.";

  private PekkoMemberInspector() {}

  /** The cluster role that tells peers a node's protocol before they have a view from the DIR. */
  public static String protocolRole() {
    return PROTOCOL_ROLE + ProtocolVersions.NEWEST;
  }

  /** Whether the member supports a feature of release 0.4 or later. */
  public static boolean supports(Member member, ClusterFeature feature) {
    return member.getRoles().stream()
        .filter(role -> role.startsWith(PROTOCOL_ROLE))
        .anyMatch(
            role -> feature.isEnabled(Integer.parseInt(role.substring(PROTOCOL_ROLE.length()))));
  }

  /** The member's node id; empty if it is not a Troupe node. */
  public static Optional<NodeId> nodeOf(Member member) {
    return ShardOwnerResolver.nodeOf(member.getRoles());
  }

  /** Whether this node can send to the member. */
  public static boolean isReachable(Cluster cluster, Member member) {
    return isAlive(cluster, member) && linkTo(cluster, member) != PeerLinks.State.BROKEN;
  }

  /**
   * Whether the member answers this node or the DIR, even if some peer has marked it unreachable.
   */
  public static boolean isAlive(Cluster cluster, Member member) {
    boolean isMarked = cluster.state().getUnreachable().contains(member);
    FailureDetectorRegistry<Address> own = cluster.failureDetector();
    if (own.isMonitoring(member.address())) {
      return !isMarked || own.isAvailable(member.address());
    }
    return switch (linkTo(cluster, member)) {
      case ALIVE, BROKEN -> true;
      case LOST -> false;
      case UNKNOWN -> !isMarked;
    };
  }

  private static PeerLinks.State linkTo(Cluster cluster, Member member) {
    return PeerLinks.get(Adapter.toTyped(cluster.system())).stateOf(member);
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
