/**
 * {@code bench faults}: injects faults into a cluster of real processes while workloads run on its
 * mounts.
 */
@NullMarked
package io.troupe.bench.faults;

import org.jspecify.annotations.NullMarked;
