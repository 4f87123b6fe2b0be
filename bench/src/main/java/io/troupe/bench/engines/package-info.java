/**
 * Compares the LSM engine with other engines. {@link io.troupe.bench.engines.EnginesBench} starts a
 * process for each workload and engine ({@link io.troupe.bench.engines.Child}), so that
 * measurements share neither memory nor compiled code. A {@link io.troupe.bench.engines.Work} uses
 * engines only through {@link io.troupe.bench.engines.Engine}.
 */
@NullMarked
package io.troupe.bench.engines;

import org.jspecify.annotations.NullMarked;
