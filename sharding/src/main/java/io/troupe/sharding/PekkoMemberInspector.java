package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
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
}
