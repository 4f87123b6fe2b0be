/**
 * The write-ahead log: segments with one frame per commit group. {@link
 * io.troupe.lsm.wal.WalFormat} defines the layout, {@link io.troupe.lsm.wal.WalWriter} writes, and
 * {@link io.troupe.lsm.wal.WalReplay} reads during recovery.
 *
 * <p>Invariants: nothing is appended after an invalid frame; sequence numbers have no gaps; a
 * segment is synced before the next one is written.
 */
@NullMarked
package io.troupe.lsm.wal;

import org.jspecify.annotations.NullMarked;
