package io.troupe.mrc.read;

import org.jspecify.annotations.Nullable;

/**
 * Bounds the staleness of a partition's replica. The master is periodically asked for its log
 * position; a replica that has reached it has everything acknowledged before the request. Times are
 * nanoseconds of the local monotonic clock, so no clocks are compared.
 */
final class ReplicaStalenessTracker {
  /** The master's position at some time after the request. */
  private record MasterPosition(long requestedNanos, long position) {}

  private long position = -1;

  /** The newest master position that the replica has reached. */
  private @Nullable MasterPosition reached;

  /**
   * The next target. It stays fixed until reached, or a slightly lagging replica would reach none.
   */
  private @Nullable MasterPosition next;

  private @Nullable MasterPosition newest;

  /**
   * Records the master's reply.
   *
   * @param requestedNanos when the request was sent
   */
  void onMasterPosition(long requestedNanos, long masterPosition) {
    newest = new MasterPosition(requestedNanos, masterPosition);
    if (next == null) {
      next = newest;
    }
    onLocalPosition(position);
  }

  /** Records the replica's own position. */
  void onLocalPosition(long localPosition) {
    position = localPosition;
    if (newest != null && newest.position() <= localPosition) {
      reached = newest;
      next = null;
      newest = null;
    } else if (next != null && next.position() <= localPosition) {
      reached = next;
      next = newest;
    }
  }

  /** Whether the replica has everything that was acknowledged at least this long ago. */
  boolean isWithin(long maxAgeNanos, long now) {
    return reached != null && now - reached.requestedNanos() <= maxAgeNanos;
  }
}
