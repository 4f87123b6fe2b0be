package io.troupe.lsm.pekko;

/**
 * An event or durable state with a fencing token: the epoch in which its writer read the underlying
 * state. An entity's adapter creates it in {@code toJournal}; the plugins store only the payload. A
 * {@link CommitRoute} commits it only in that epoch, so a delayed write can never follow those of a
 * later master.
 *
 * @param epoch the route's epoch. An unreplicated entity uses a value that no route accepts,
 *     because a route may exist by the time the write arrives
 */
public record Fenced(long epoch, Object payload) {
  /** Unwraps a fenced object; returns any other object unchanged. */
  static Object payloadOf(Object written) {
    return written instanceof Fenced fenced ? fenced.payload() : written;
  }
}
