/**
 * Range deletes: a single {@link io.troupe.lsm.range.RangeTombstone}, an immutable searchable set
 * ({@link io.troupe.lsm.range.FragmentedRangeTombstones}), and a memtable's mutable set ({@link
 * io.troupe.lsm.range.MemtableRangeTombstones}). A range tombstone counts as a version of every key
 * that it covers. The package does no I/O.
 */
@NullMarked
package io.troupe.lsm.range;

import org.jspecify.annotations.NullMarked;
