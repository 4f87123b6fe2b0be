/** Benchmarks the OSD's object store against a plain file in the same directory. */
@NullMarked
package io.troupe.bench.objects;

import org.jspecify.annotations.NullMarked;
