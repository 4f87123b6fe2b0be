/**
 * A cluster of real processes for a benchmark, in networks of its own, with mounts. Start with
 * {@link io.troupe.bench.cluster.Cluster}. Nothing of it stays when the benchmark is killed.
 */
@NullMarked
package io.troupe.bench.cluster;

import org.jspecify.annotations.NullMarked;
