/**
 * Timeouts and retry delays. {@link io.troupe.actors.time.Deadline} bounds a wait, and {@link
 * io.troupe.actors.time.Backoff} spaces retries. {@link io.troupe.actors.time.StallExcludingClock}
 * is for timeouts that actors check periodically, which must neither grow because timers fire late
 * nor expire because their own process was paused. This package depends on the JDK only.
 */
@NullMarked
package io.troupe.actors.time;

import org.jspecify.annotations.NullMarked;
