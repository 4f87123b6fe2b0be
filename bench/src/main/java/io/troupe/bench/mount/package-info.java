/** Benchmarks system calls in two directories, such as a Troupe mount and a local file system. */
@NullMarked
package io.troupe.bench.mount;

import org.jspecify.annotations.NullMarked;
