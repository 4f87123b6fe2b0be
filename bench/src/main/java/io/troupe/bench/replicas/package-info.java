/** Benchmarks the cost of replicating a volume's metadata. */
@NullMarked
package io.troupe.bench.replicas;

import org.jspecify.annotations.NullMarked;
