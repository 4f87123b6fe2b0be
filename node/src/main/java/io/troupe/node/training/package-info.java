/**
 * The workload that {@code bin/train} runs on a temporary mount. The JVM compiles later runs with
 * this run's profile, and must recompile wherever they take a path that the profile lacks.
 */
@NullMarked
package io.troupe.node.training;

import org.jspecify.annotations.NullMarked;
