/**
 * {@code bench scale}: runs the DIR's planner and the MRC's file placement on modelled disks,
 * without processes. The results are deterministic. Start with {@link
 * io.troupe.bench.scale.ScaleBench}.
 */
@NullMarked
package io.troupe.bench.scale;

import org.jspecify.annotations.NullMarked;
