package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Maps a shard to its owning member, by the shard's name and the members' roles. Pure. */
public final class ShardOwnerResolver {
  private static final String NODE_ROLE = "node.";

  private ShardOwnerResolver() {}

  /** The cluster role that encodes a node id. */
  public static String nodeRole(NodeId node) {
    return NODE_ROLE + node;
  }

  /** The node id among a member's roles. */
  static Optional<NodeId> nodeOf(Set<String> roles) {
    return roles.stream()
        .filter(r -> r.startsWith(NODE_ROLE))
        .findFirst()
        .map(r -> NodeId.of(r.substring(NODE_ROLE.length())));
  }

  /** Matches the roles of a shard's owner. A shard is named after its node. */
  static Predicate<Set<String>> ownerOf(String shard) {
    return roles -> roles.contains(NODE_ROLE + shard);
  }
}
