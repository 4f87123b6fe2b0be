package io.troupe.mrc.volume;

import org.jspecify.annotations.Nullable;

/**
 * Bounds the staleness of a partition's replica. The master is periodically asked for its log
 * position; a replica that has reached it has everything acknowledged before the request. Times are
 * nanoseconds of the local monotonic clock, so no clocks are compared.
 */
final class Freshness {
  /** The master's position at some time after the request. */
  private record Mark(long askedAt, long position) {}

  private long position = -1;

  /** The newest master position that the replica has reached. */
  private @Nullable Mark reached;

  /**
   * The next target. It stays fixed until reached, or a slightly lagging replica would reach none.
   */
  private @Nullable Mark next;

  private @Nullable Mark newest;

  /**
   * Records the master's reply.
   *
   * @param askedAt when the request was sent
   */
  void heard(long askedAt, long masterPosition) {
    newest = new Mark(askedAt, masterPosition);
    if (next == null) {
      next = newest;
    }
    reached(position);
  }

  /** Records the replica's own position. */
  void reached(long here) {
    position = here;
    if (newest != null && newest.position() <= here) {
      reached = newest;
      next = null;
      newest = null;
    } else if (next != null && next.position() <= here) {
      reached = next;
      next = newest;
    }
  }

  /** Whether the replica has everything that was acknowledged at least this long ago. */
  boolean isWithin(long maxAgeNanos, long now) {
    return reached != null && now - reached.askedAt() <= maxAgeNanos;
  }
}
