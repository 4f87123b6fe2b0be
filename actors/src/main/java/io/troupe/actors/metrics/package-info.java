/**
 * Counters of client operations, independent of any monitoring library. A request is measured at
 * the entity that serves it, so it counts once whichever transport or relay it took. Start with
 * {@link io.troupe.actors.metrics.ClientOperationMetrics}.
 */
@NullMarked
package io.troupe.actors.metrics;

import org.jspecify.annotations.NullMarked;
