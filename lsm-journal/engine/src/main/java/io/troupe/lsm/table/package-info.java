/**
 * Immutable sorted files (SSTables). {@link io.troupe.lsm.table.SstableFormat} defines the layout
 * and {@link io.troupe.lsm.table.SstableWriter} writes it. Reads start at {@link
 * io.troupe.lsm.table.OpenSstableCache}: a {@link io.troupe.lsm.table.SstableReader} locates the
 * {@link io.troupe.lsm.table.SstableBlock}, which is searched in place in the {@link
 * io.troupe.lsm.table.BlockCache}. Every section is verified when it is read from disk.
 */
@NullMarked
package io.troupe.lsm.table;

import org.jspecify.annotations.NullMarked;
