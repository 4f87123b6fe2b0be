/**
 * Compares the LSM engine with other engines. {@link io.troupe.bench.engines.EngineComparisonBench}
 * starts a process for each workload and engine ({@link
 * io.troupe.bench.engines.WorkloadProcessMain}), so that measurements share neither memory nor
 * compiled code. A {@link io.troupe.bench.engines.EngineWorkload} uses engines only through {@link
 * io.troupe.bench.engines.BenchKeyValueStore}.
 */
@NullMarked
package io.troupe.bench.engines;

import org.jspecify.annotations.NullMarked;
