/**
 * Benchmarks. Each alternates rounds with a named peer or baseline in the same run. Start at {@link
 * io.troupe.bench.BenchMain}; bench/README.md describes the baselines.
 */
@NullMarked
package io.troupe.bench;

import org.jspecify.annotations.NullMarked;
