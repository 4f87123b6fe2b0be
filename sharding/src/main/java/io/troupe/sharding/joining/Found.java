package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.serialization.KryoSerializable;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Who was found at an address. */
sealed interface Found {
  /** The name has no address. */
  record NoSuchHost() implements Found {}

  /** No way leads there, or the host is off. */
  record NoWay() implements Found {}

  /** The host is there, and nobody listens: no process runs. */
  record Nobody() implements Found {}

  /** Somebody listens and says nothing: no node, or one that stands still. */
  record Silence() implements Found {}

  /**
   * A node.
   *
   * @param process tells this process from an earlier one of the same node
   * @param cluster empty where it does not know yet
   * @param members of its cluster; empty while it is none itself
   * @param protocol the {@link io.troupe.actors.directory.Protocol} that its cluster uses
   * @param waitsFor for people; empty where it serves
   * @param fenced see {@link FencedNodes}
   */
  record Node(
      NodeId node,
      long process,
      Stage stage,
      Optional<UUID> cluster,
      List<Resident> members,
      @Added int protocol,
      @Added String waitsFor,
      @Added List<Resident> fenced)
      implements Found, KryoSerializable {
    public Node {
      members = List.copyOf(members);
      fenced = List.copyOf(fenced);
    }

    /** A node that knows of no fenced nodes. */
    public Node(
        NodeId node,
        long process,
        Stage stage,
        Optional<UUID> cluster,
        List<Resident> members,
        int protocol,
        String waitsFor) {
      this(node, process, stage, cluster, members, protocol, waitsFor, List.of());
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
