package io.troupe.mrc.volume;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.GroupMemberId;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The state that outlives a node's process: its disk and its clock. */
final class SimMrcMachine {
  final int index;
  final NodeId id;

  /** The node's identity in the group. */
  final GroupMemberId member;

  final SimPartitionLogDisk disk = new SimPartitionLogDisk();
  private final LongSupplier trueTime;

  /** How far the clock is from true time, in microseconds. */
  long offset;

  /** The time until which lease processing is stalled, as by CPU starvation. */
  long leasesStalledUntil;

  /** Whether the disk is full. */
  boolean full;

  /** Null while the process is down. */
  @Nullable SimReplicatedMrcNode node;

  SimMrcMachine(int index, LongSupplier trueTime) {
    this.index = index;
    this.id = new NodeId(new UUID(0, index));
    this.member = new GroupMemberId(id.toString());
    this.trueTime = trueTime;
  }

  long clock() {
    return trueTime.getAsLong() + offset;
  }
}
