package io.troupe.sharding.group;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ForcedSingleVoterReconfiguration;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** A group's member in the store of a node that is not running. Blocks. */
public final class OfflineGroupMemberStorage {
  private final GroupMemberStorageLifecycle start;

  private OfflineGroupMemberStorage(GroupMemberStorageLifecycle start) {
    this.start = start;
  }

  /** Empty unless the node is a voter according to its own log. */
  public static Optional<OfflineGroupMemberStorage> voter(
      ReplicationGroupBackingStore store,
      NodeId node,
      ReplicationGroupId group,
      GroupRanges ranges) {
    if (GroupMemberStorageLifecycle.newestView(store, group) < 1) {
      return Optional.empty();
    }
    GroupMemberId self =
        GroupMemberStorageLifecycle.member(store, group).orElse(ReplicationGroupSpec.member(node));
    GroupMemberStorageLifecycle start =
        GroupMemberStorageLifecycle.load(store, ReplicationGroupSettings.of(group, self, ranges));
    return ForcedSingleVoterReconfiguration.membership(start).voters().contains(self)
        ? Optional.of(new OfflineGroupMemberStorage(start))
        : Optional.empty();
  }

  /** The newest membership in its log. */
  public PartitionRecord membership() {
    VoterConfiguration newest = ForcedSingleVoterReconfiguration.membership(start);
    List<NodeId> voters = newest.voters().stream().map(ReplicationGroupSpec::node).toList();
    return new PartitionRecord(newest.view(), voters, voters);
  }

  /**
   * See {@link ForcedSingleVoterReconfiguration#continueAlone}. This object is out of date
   * afterwards.
   */
  public void continueAlone(Consumer<WriteBatch> amend) {
    NodeId node = ReplicationGroupSpec.node(start.settings().self());
    ForcedSingleVoterReconfiguration.continueAlone(
        start, ReplicationGroupSpec.newMember(node, ThreadLocalRandom.current().nextLong()), amend);
  }
}
