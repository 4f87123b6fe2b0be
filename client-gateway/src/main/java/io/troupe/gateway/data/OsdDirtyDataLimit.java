package io.troupe.gateway.data;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the buffered data that one OSD has not acknowledged to the amount that it accepts in a
 * fraction of a delegation lease, at the measured rate, so that a recall can be answered in time.
 * Confined to the gateway actor; no I/O, no clock.
 *
 * <p>When the OSD slows down, the limit falls far below the data that is already buffered. Writers
 * then continue at half the OSD's rate until the excess is gone, as in TCP's proportional rate
 * reduction (RFC 6937). Stopping them instead would block one write for seconds.
 */
final class OsdDirtyDataLimit {
  /** A request has about a second before its deadline, and a recall three. */
  private static final long DRAIN_NANOS = Duration.ofMillis(400).toNanos();

  /** Safe on a link of a few Mbit/s, before any rate is known. */
  private static final long INITIAL_BYTES = 256 << 10;

  /** One object of the default size. */
  private static final long MAX_INHERITED_BYTES = 1 << 20;

  /** A little more than the largest window of an object stream. */
  private static final long MAX_BYTES = 8 << 20;

  /** A short burst shows the latency of a link but not its bandwidth. */
  private static final int MAX_EXTRAPOLATION = 4;

  private final List<Runnable> waiting = new ArrayList<>(0);
  private long limitBytes = INITIAL_BYTES;
  private long usedBytes;

  /** What writers may add above the limit. The last write that was admitted may overdraw it. */
  private long creditBytes;

  /** How far the rate of a burst, and that under load, may differ from each other. */
  private final long margin;

  /**
   * A set's master acknowledges a burst before the copies take their share of the links. Writers
   * therefore fill only half of its limit, or their writes would miss their deadlines and be
   * resent. A single write may take twice the limit, because a synchronous one would leave the
   * links idle.
   */
  OsdDirtyDataLimit(boolean isReplicaSet) {
    margin = isReplicaSet ? 2 : 1;
  }

  /**
   * Lets a new OSD of a file begin with room for one object, if another OSD of that file has earned
   * as much. Otherwise a striped writer would wait for its first write to each OSD in turn.
   */
  void startLike(OsdDirtyDataLimit other) {
    limitBytes = Math.clamp(other.limitBytes, INITIAL_BYTES, MAX_INHERITED_BYTES / margin);
  }

  private boolean isAtLimit() {
    return usedBytes >= Math.max(limitBytes / margin, Math.min(limitBytes, INITIAL_BYTES));
  }

  /** Whether a write of that size may be buffered at all, at the measured rate. */
  boolean admits(long bytes) {
    return bytes
        <= Math.min(MAX_BYTES, limitBytes > INITIAL_BYTES ? margin * limitBytes : limitBytes);
  }

  /**
   * Returns false if the window is not full; otherwise {@link #takeWaiting} will return the action.
   */
  boolean waitIfFull(Runnable action) {
    boolean isFull = isFull() && usedBytes > 0;
    if (isFull) {
      waiting.add(action);
    }
    return isFull;
  }

  /** The writers that should try again: all of them, unless they would have to wait on. */
  List<Runnable> takeWaiting(boolean evenIfFull) {
    if (waiting.isEmpty() || (isFull() && limitBytes > 0 && !evenIfFull)) {
      return List.of();
    }
    List<Runnable> waiters = List.copyOf(waiting);
    waiting.clear();
    return waiters;
  }

  private boolean isFull() {
    return isAtLimit() && creditBytes <= 0;
  }

  void add(long bytes) {
    creditBytes = isAtLimit() ? creditBytes - bytes : 0;
    usedBytes += bytes;
  }

  /** Frees the share of a write that was discarded. */
  void release(long bytes) {
    usedBytes -= bytes;
  }

  /** Frees the share of a write that the OSD has acknowledged. */
  void acknowledged(long bytes) {
    usedBytes -= bytes;
    creditBytes = isAtLimit() ? creditBytes + bytes / 2 : 0;
  }

  long usedBytes() {
    return usedBytes;
  }

  /** Records that the OSD has acknowledged at least that many bytes within that time. */
  void measured(long bytes, long nanos) {
    long estimate = bytes * DRAIN_NANOS / Math.max(1, nanos);
    limitBytes =
        nanos > DRAIN_NANOS
            ? Math.min(limitBytes, estimate)
            : Math.clamp(
                Math.min(estimate, MAX_EXTRAPOLATION * bytes), limitBytes, margin * MAX_BYTES);
  }

  /** The OSD has failed a write. Writes are synchronous until one of them has succeeded. */
  void failed() {
    limitBytes = 0;
  }
}
