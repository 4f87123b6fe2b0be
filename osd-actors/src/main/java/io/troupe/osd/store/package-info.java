/**
 * The object store of one OSD: blocks in append-only segment files, and an index in the node's LSM
 * store, which also holds the data of small writes. A block that the durable index references is
 * never overwritten, so after a crash every synced object is readable and passes its checksums.
 * Start with {@link io.troupe.osd.store.ObjectStore}.
 */
@NullMarked
package io.troupe.osd.store;

import org.jspecify.annotations.NullMarked;
