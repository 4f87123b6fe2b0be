/**
 * A cluster of real processes and mounts for benchmarks, in private network namespaces. Start with
 * {@link io.troupe.bench.cluster.BenchCluster}. It is cleaned up even if the benchmark is killed.
 */
@NullMarked
package io.troupe.bench.cluster;

import org.jspecify.annotations.NullMarked;
