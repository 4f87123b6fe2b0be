/** Support for all benchmarks: interleaved rounds, timing, result tables and options. */
@NullMarked
package io.troupe.bench.report;

import org.jspecify.annotations.NullMarked;
