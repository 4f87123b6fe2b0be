/** How the processes of a benchmark are started. */
@NullMarked
package io.troupe.bench.cluster;

import org.jspecify.annotations.NullMarked;
