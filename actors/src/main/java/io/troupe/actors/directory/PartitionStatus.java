package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;
import java.util.Optional;

/**
 * The status of a replicated partition, as reported by its master.
 *
 * @param epoch the master's epoch; the report with the highest epoch is from the current master
 * @param view the membership version, as in {@link PartitionRecord}
 * @param members all members, including those being backfilled
 * @param bytes the data size per member, without the log; 0 if unknown
 * @param files the number of files with data in a replica set; counted only while a replica is
 *     missing
 */
public record PartitionStatus(
    PartitionId partition,
    NodeId master,
    long epoch,
    int view,
    List<MemberStatus> members,
    @AddedInLaterRelease long bytes,
    @AddedInLaterRelease Optional<Long> files) {
  public PartitionStatus {
    members = List.copyOf(members);
  }

  /** Creates a status without a file count. */
  public PartitionStatus(
      PartitionId partition,
      NodeId master,
      long epoch,
      int view,
      List<MemberStatus> members,
      long bytes) {
    this(partition, master, epoch, view, members, bytes, Optional.empty());
  }

  /** Creates a status without a size. */
  public PartitionStatus(
      PartitionId partition, NodeId master, long epoch, int view, List<MemberStatus> members) {
    this(partition, master, epoch, view, members, 0);
  }
}
