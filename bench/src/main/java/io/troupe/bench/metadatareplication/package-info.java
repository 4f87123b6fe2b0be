/** Benchmarks the cost of replicating a volume's metadata. */
@NullMarked
package io.troupe.bench.metadatareplication;

import org.jspecify.annotations.NullMarked;
