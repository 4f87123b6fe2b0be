package io.troupe.sharding.joining;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The result of probing an address for a node. */
sealed interface PeerProbeResult {
  /** The host name does not resolve. */
  record NoSuchHost() implements PeerProbeResult {}

  /** The host is down or unreachable. */
  record Unreachable() implements PeerProbeResult {}

  /** The host is up, but no process listens. */
  record NotListening() implements PeerProbeResult {}

  /** A process listens but does not reply: it is hung, or not a node. */
  record NoReply() implements PeerProbeResult {}

  /**
   * A node's description of itself.
   *
   * @param process distinguishes this incarnation from earlier ones
   * @param cluster empty if the node does not know its cluster's id yet
   * @param members the members of its cluster; empty until it has joined
   * @param protocol see {@link #reportedProtocol}
   * @param waitsFor what it is waiting for, as text for the operator; empty once it serves
   * @param fenced see {@link FencedNodes}
   * @param isCutOff see {@link EvictionDetector#isCutOff}
   * @param dirMembers those of its cluster's members that belong to the DIR
   */
  record Node(
      NodeId node,
      long process,
      ClusterJoinPhase stage,
      Optional<UUID> cluster,
      List<Resident> members,
      @AddedInLaterRelease int protocol,
      @AddedInLaterRelease String waitsFor,
      @AddedInLaterRelease List<Resident> fenced,
      @AddedInLaterRelease boolean isCutOff,
      @AddedInLaterRelease List<NodeId> dirMembers)
      implements PeerProbeResult, KryoSerializable {
    public Node {
      members = List.copyOf(members);
      fenced = List.copyOf(fenced);
      dirMembers = List.copyOf(dirMembers);
    }

    /**
     * Returns the protocol that this node reports for its cluster. The lower limit makes builds
     * from before release 0.2 refuse to join, and lets upgraded nodes join each other while the
     * cluster still stores an older number.
     */
    static int reportedProtocol(int clusterProtocol) {
      return Math.max(clusterProtocol, ProtocolVersions.RELEASE_0_2);
    }

    /** Whether builds from before release 0.2 may be running in this node's cluster. */
    boolean mayPredateRelease02() {
      return protocol > ProtocolVersions.FIRST && protocol < ProtocolVersions.RELEASE_0_2;
    }

    boolean isMember() {
      return !members.isEmpty();
    }
  }

  /**
   * A member of the cluster.
   *
   * @param address {@code host:port}
   */
  record Resident(NodeId node, String address) implements KryoSerializable {}
}
