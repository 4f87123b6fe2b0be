/**
 * Time for the timeouts that actors check periodically. Such a timeout must not grow because timers
 * fire late, and must not expire because its own process was paused. See {@link
 * io.troupe.actors.time.TickClock}.
 */
@NullMarked
package io.troupe.actors.time;

import org.jspecify.annotations.NullMarked;
