/**
 * Checks client histories for linearizability. {@link io.troupe.mrc.history.Linearizability}
 * searches for a valid order, and a {@link io.troupe.mrc.history.Model} specifies the service.
 */
@NullMarked
package io.troupe.mrc.history;

import org.jspecify.annotations.NullMarked;
