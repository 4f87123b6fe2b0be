/**
 * Committed data that has not been flushed yet: one {@link io.troupe.lsm.memtable.SkipList} per
 * index, with a single writer and concurrent readers.
 */
@NullMarked
package io.troupe.lsm.memtable;

import org.jspecify.annotations.NullMarked;
