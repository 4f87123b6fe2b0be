/** A node's Prometheus metrics. */
@NullMarked
package io.troupe.node.metrics;

import org.jspecify.annotations.NullMarked;
