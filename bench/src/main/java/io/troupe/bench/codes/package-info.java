/**
 * {@code bench codes}: the space, throughput and repair speed of erasure-coded volumes, against
 * three copies and SeaweedFS. Each row runs on a new cluster, so that no row inherits the data or
 * the background work of another. Start at {@link io.troupe.bench.codes.ErasureCodeBench}.
 */
@NullMarked
package io.troupe.bench.codes;

import org.jspecify.annotations.NullMarked;
