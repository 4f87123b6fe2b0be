/** Benchmarks one Volume entity's operations against the bare LSM engine. */
@NullMarked
package io.troupe.bench.metadata;

import org.jspecify.annotations.NullMarked;
