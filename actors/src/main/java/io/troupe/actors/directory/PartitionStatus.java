package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.serialization.Added;
import java.util.List;
import java.util.Optional;

/**
 * A partition with a log of its own, as its master tells of it.
 *
 * @param epoch under which it serves: who tells of a newer one is master now
 * @param view number of the members, as in {@link PartitionRecord}
 * @param members who keeps it, and who is being filled
 * @param bytes that each member has of it beside the log; 0 where that is not known
 * @param files that have content in a set of OSDs; counted only while a copy is missing
 */
public record PartitionStatus(
    PartitionId partition,
    NodeId master,
    long epoch,
    int view,
    List<MemberStatus> members,
    @Added long bytes,
    @Added Optional<Long> files) {
  public PartitionStatus {
    members = List.copyOf(members);
  }

  /** One whose files nobody has counted. */
  public PartitionStatus(
      PartitionId partition,
      NodeId master,
      long epoch,
      int view,
      List<MemberStatus> members,
      long bytes) {
    this(partition, master, epoch, view, members, bytes, Optional.empty());
  }

  /** One of which nobody says how large it is. */
  public PartitionStatus(
      PartitionId partition, NodeId master, long epoch, int view, List<MemberStatus> members) {
    this(partition, master, epoch, view, members, 0);
  }
}
