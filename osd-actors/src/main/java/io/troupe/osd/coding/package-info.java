/**
 * Erasure coding below the object index. The master of a coded set turns each sealed segment into a
 * {@link io.troupe.osd.coding.Stripe} of data and parity shards, and the members then delete their
 * copies. Block locations never change, so the index, snapshots and migrations know nothing of
 * codes.
 *
 * <p>A shard is complete and synced before a record names it, is never written afterwards, and is
 * deleted only after no record names it. Start with {@link io.troupe.osd.coding.ErasureCoder} for
 * the background work, and with {@link io.troupe.osd.coding.CodedDisk} for reads.
 */
@NullMarked
package io.troupe.osd.coding;

import org.jspecify.annotations.NullMarked;
