package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;

/** An operator's request to change the members or the master of a partition or of the DIR. */
public sealed interface PartitionChange {
  /** Adds a member. */
  record Add(NodeId node) implements PartitionChange {}

  /** Removes a member. */
  record Remove(NodeId node) implements PartitionChange {}

  /** Replaces a member, which may be permanently lost. */
  record Replace(NodeId node, NodeId by) implements PartitionChange {}

  /** Transfers leadership to the given member. */
  record MoveMaster(NodeId to) implements PartitionChange {}
}
