/** Benchmarks of leases: the acquisition rate, and the cost of renewing many leases. */
@NullMarked
package io.troupe.bench.leases;

import org.jspecify.annotations.NullMarked;
