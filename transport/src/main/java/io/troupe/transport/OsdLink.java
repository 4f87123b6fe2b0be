package io.troupe.transport;

import java.util.concurrent.Executor;

/**
 * A client's link to one OSD. Except for {@link #submit}, {@link #hasEnded}, {@link #isOpen} and
 * {@link #isReplaceable}, only the client's polling thread may use it.
 */
interface OsdLink {
  /**
   * Sends, queues or fails a request. Thread-safe.
   *
   * @return false if the link was closed for being idle; the caller must submit to a new link
   */
  boolean submit(PendingClientObjectRequest pending);

  /** Runs one duty cycle, and returns the amount of work done. */
  long poll(long now);

  /** Returns how soon the link must be polled again. */
  PollerIdleStrategy.Urgency urgency();

  boolean hasEnded();

  /** Whether the link is connected to the OSD. Thread-safe. */
  boolean isOpen();

  /** Returns how long a ping takes, including its wait behind data. Thread-safe. */
  default long roundTripNanos() {
    return 0;
  }

  /** How long the link has held shared memory without use; 0 if it is in use. Thread-safe. */
  default long idleNanos(long now) {
    return 0;
  }

  /** Ends the link unless it has requests. Later ones go to a new link. Thread-safe. */
  default void retireIfIdle(long now) {}

  /** Whether its streams have grown for bulk traffic. Thread-safe. */
  default boolean isEnlarged() {
    return false;
  }

  /** Whether the link was closed for being idle within the last minute. Thread-safe. */
  default boolean wasRecentlyRetired(long now) {
    return false;
  }

  /**
   * Whether the link is open, or is closed or reconnecting only because it was idle. Thread-safe.
   */
  default boolean isIntact() {
    return isOpen();
  }

  String endReason();

  /** Whether the link has ended and a new connection may be attempted. */
  boolean isReplaceable(long now);

  /**
   * Fails all pending requests. Their memory is not written afterwards.
   *
   * @param blocking runs tasks that may wait for a driver
   */
  void close(String reason, Executor blocking);
}
