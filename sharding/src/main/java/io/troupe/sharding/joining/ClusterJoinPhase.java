package io.troupe.sharding.joining;

/** A node's progress in joining a cluster. */
enum ClusterJoinPhase {
  /** The node is searching for members. */
  LOOKS,
  /** The node is searching for members, and will bootstrap a cluster if there are none. */
  MAY_BEGIN,
  /** The node is about to bootstrap a cluster, unless another does. */
  BEGINS,
  /** The node is a member, or has found members to join through. */
  JOINS
}
