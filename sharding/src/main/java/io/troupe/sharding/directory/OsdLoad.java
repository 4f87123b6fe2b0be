package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;

/** What the replica sets, including the planned ones, ask of one online OSD. */
final class OsdLoad {
  /** Only a repair may leave an OSD with less than 1/50 of its capacity free. */
  private static final int MIN_FREE_DIVISOR = 50;

  final NodeRegistration record;
  final String host;
  final List<ReplicaSet> sets = new ArrayList<>();

  /** The space that sets have or could get: the disk without shards and other files. */
  long spaceBytes;

  /** The sum of the weights of its sets. */
  long weightBytes;

  /** The size of the sets that it has yet to copy. */
  long pendingBytes;

  int incomingBackfills;
  int outgoingBackfills;

  /** The repairs that are going to read from it, and that the current round has yet to plan. */
  int unplannedRepairs;

  OsdLoad(NodeRegistration record) {
    this.record = record;
    this.host = record.host();
    this.spaceBytes = record.freeBytes();
  }

  static boolean isFull(NodeRegistration osd) {
    return osd.freeBytes() <= osd.capacityBytes() / MIN_FREE_DIVISOR;
  }

  NodeId node() {
    return record.node();
  }

  int backfills() {
    return incomingBackfills + outgoingBackfills + unplannedRepairs;
  }

  /** The used share of its space after a change of its weight. */
  double fill(double addedBytes) {
    return (weightBytes + addedBytes) / Math.max(1, spaceBytes);
  }

  /** Whether a set fits and leaves space for clients, whom a full OSD blocks in all its sets. */
  boolean fitsWithMargin(long bytes) {
    return fits(bytes + record.capacityBytes() / MIN_FREE_DIVISOR);
  }

  boolean fits(long bytes) {
    return record.freeBytes() - pendingBytes > bytes;
  }

  /**
   * Whether a set fits if it also takes the part of the recovery reserve that backfill may use. An
   * OSD that reports no free space may have used that already.
   */
  boolean fitsInReserve(long bytes) {
    return record.freeBytes() > 0
        && fits(bytes - RecoveryReserve.plannableBytes(record.capacityBytes()));
  }
}
