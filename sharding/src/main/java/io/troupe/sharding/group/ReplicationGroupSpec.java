package io.troupe.sharding.group;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The parameters with which a node starts its member of a group.
 *
 * @param name the application's name for the group, which identifies its data on disk
 * @param cell the cell whose lease makes a member master
 * @param known for a new group all voters, the same on each; for a joining member the nodes to
 *     contact
 * @param ranges the keys that the group owns
 * @param lease the duration of the master's lease, which is renewed well before it expires
 * @param defersFirstLease whether another member of this new group should become its first master
 */
public record ReplicationGroupSpec(
    ReplicationGroupId id,
    String name,
    LeasedResourceId cell,
    StartMode startMode,
    List<NodeId> known,
    GroupRanges ranges,
    Duration lease,
    boolean defersFirstLease) {
  /** How a node starts if it has no state of the group. */
  public enum StartMode {
    /** Bootstrap the group without data. */
    EMPTY,
    /** Bootstrap the group with the data already in its ranges. */
    ADOPTING,
    /** Join an existing group and get the state from its members. */
    JOINING
  }

  public ReplicationGroupSpec {
    known = List.copyOf(known);
  }

  /** A member that requests the lease at once. */
  public ReplicationGroupSpec(
      ReplicationGroupId id,
      String name,
      LeasedResourceId cell,
      StartMode startMode,
      List<NodeId> known,
      GroupRanges ranges,
      Duration lease) {
    this(id, name, cell, startMode, known, ranges, lease, false);
  }

  VoterConfiguration membership() {
    return new VoterConfiguration(
        known.stream().map(ReplicationGroupSpec::member).collect(Collectors.toSet()));
  }

  /** The id of a node as an initial member. */
  static GroupMemberId member(NodeId node) {
    return new GroupMemberId(node.toString());
  }

  /**
   * The id of a joining node. It is new each time, so that it is not mistaken for a former member.
   */
  static GroupMemberId newMember(NodeId node, long incarnation) {
    return new GroupMemberId(node + "/" + Long.toHexString(incarnation));
  }

  static NodeId node(GroupMemberId member) {
    int slash = member.value().indexOf('/');
    return NodeId.of(slash < 0 ? member.value() : member.value().substring(0, slash));
  }
}
