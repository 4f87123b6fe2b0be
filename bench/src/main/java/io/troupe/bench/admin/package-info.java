/**
 * Measures what the administrator's tools cost: the trash, {@code troupe du}, and the counters of
 * {@code troupe top}. Start at {@link io.troupe.bench.admin.AdminBench}.
 */
@NullMarked
package io.troupe.bench.admin;

import org.jspecify.annotations.NullMarked;
