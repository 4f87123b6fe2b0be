/**
 * Benchmarks of the LSM engine alone: commits against the raw disk, and reads against an in-memory
 * map.
 */
@NullMarked
package io.troupe.bench.engine;

import org.jspecify.annotations.NullMarked;
