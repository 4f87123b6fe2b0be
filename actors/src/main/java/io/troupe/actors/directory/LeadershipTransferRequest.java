package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;

/** Instructs a partition's master to transfer leadership to another member. */
public record LeadershipTransferRequest(PartitionId partition, NodeId to) {}
