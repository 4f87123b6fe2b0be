/**
 * Replica sets: OSDs that store the same data. The master of the set's replicated log serves it. It
 * runs an ordinary {@link io.troupe.osd.store.ObjectStore}, whose records go through the log and
 * whose disk writes to all members ({@link io.troupe.osd.replicaset.ReplicatedDisk}). A block has
 * the same segment and offset on every member. Each member keeps its own replica complete: start at
 * {@link io.troupe.osd.replicaset.LocalReplicaMaintainer}.
 */
@NullMarked
package io.troupe.osd.replicaset;

import org.jspecify.annotations.NullMarked;
