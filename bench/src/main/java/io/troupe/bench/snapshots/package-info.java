/**
 * Measures snapshots and backups beside MooseFS, restic and rsync, with one workload class for each
 * row of the result. Start at {@link io.troupe.bench.snapshots.SnapshotBench}.
 */
@NullMarked
package io.troupe.bench.snapshots;

import org.jspecify.annotations.NullMarked;
