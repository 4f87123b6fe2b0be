/**
 * Compaction policy, without I/O: which tables to compact ({@link
 * io.troupe.lsm.compaction.CompactionPicker}) and which entries to keep ({@link
 * io.troupe.lsm.compaction.CompactionVersionFilter}).
 */
@NullMarked
package io.troupe.lsm.compaction;

import org.jspecify.annotations.NullMarked;
