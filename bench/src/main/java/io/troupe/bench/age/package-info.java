/**
 * Benchmarks with real processes on small disks that fill up, die and lose power. Start with {@code
 * AgeBench}: {@code AgeSchedule} chooses the steps, and {@code ClusterLife} runs them on a {@code
 * Lab}.
 */
@NullMarked
package io.troupe.bench.age;

import org.jspecify.annotations.NullMarked;
