package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeAddresses;
import java.util.List;
import org.apache.pekko.actor.Address;

/**
 * Decides which of two memberships of a cluster gives way if neither has a majority of the DIR. Two
 * DIR members with a broken link between them can both bootstrap, and divide the others. Pure.
 */
final class MembershipMergePolicy {
  private MembershipMergePolicy() {}

  /**
   * Whether this node should restart, to join the other node. The side of the DIR member with the
   * lowest address stays, because a restarted member joins that one ({@link
   * ClusterJoinPolicy#sponsor}).
   */
  static boolean givesWay(PeerProbeResult.Node self, PeerProbeResult.Node other) {

    return self.isCutOff()
        && self.dirMembers().contains(self.node())
        && self.cluster().isPresent()
        && self.cluster().equals(other.cluster())
        && self.dirMembers().stream().noneMatch(other.dirMembers()::contains)
        && other.dirMembers().contains(other.node())
        && NodeAddresses.ORDER.compare(
                lowestAddress(other, List.of(other.node())), lowestAddress(self, self.dirMembers()))
            < 0;
  }

  private static Address lowestAddress(PeerProbeResult.Node side, List<NodeId> nodes) {
    return side.members().stream()
        .filter(m -> nodes.contains(m.node()))
        .map(m -> NodeAddresses.address(m.address()))
        .min(NodeAddresses.ORDER)
        .orElseThrow();
  }
}
