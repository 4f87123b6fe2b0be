package io.troupe.sharding.group;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ForcedRecovery;
import io.troupe.lsm.group.GroupId;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.GroupSettings;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.group.GroupStore;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** A group's member in the store of a node that is not running. Blocks. */
public final class StoppedMember {
  private final GroupStart start;

  private StoppedMember(GroupStart start) {
    this.start = start;
  }

  /** Empty unless the node is a voter according to its own log. */
  public static Optional<StoppedMember> voter(
      GroupStore store, NodeId node, GroupId group, GroupRanges ranges) {
    if (GroupStart.newestView(store, group) < 1) {
      return Optional.empty();
    }
    MemberId self = GroupStart.member(store, group).orElse(GroupSpec.member(node));
    GroupStart start = GroupStart.load(store, GroupSettings.of(group, self, ranges));
    return ForcedRecovery.membership(start).voters().contains(self)
        ? Optional.of(new StoppedMember(start))
        : Optional.empty();
  }

  /** The newest membership in its log. */
  public PartitionRecord membership() {
    Membership newest = ForcedRecovery.membership(start);
    List<NodeId> voters = newest.voters().stream().map(GroupSpec::node).toList();
    return new PartitionRecord(newest.view(), voters, voters);
  }

  /** See {@link ForcedRecovery#continueAlone}. This object is out of date afterwards. */
  public void continueAlone(Consumer<WriteBatch> amend) {
    NodeId node = GroupSpec.node(start.settings().self());
    ForcedRecovery.continueAlone(
        start, GroupSpec.joining(node, ThreadLocalRandom.current().nextLong()), amend);
  }
}
