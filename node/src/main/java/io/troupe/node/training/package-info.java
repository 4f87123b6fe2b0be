/**
 * The workload that {@code bin/train} runs on a temporary mount. The JVM compiles later runs by the
 * profile of this one, and has to recompile code wherever they take a path that it has not seen.
 */
@NullMarked
package io.troupe.node.training;

import org.jspecify.annotations.NullMarked;
