/** Benchmarks object streams over Aeron against a loopback TCP socket. */
@NullMarked
package io.troupe.bench.stream;

import org.jspecify.annotations.NullMarked;
