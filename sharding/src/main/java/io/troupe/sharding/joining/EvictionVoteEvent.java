package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;

/** Published when a DIR member that waits for admission lets this node decide on evictions. */
public record EvictionVoteEvent(NodeId voter) {}
