package io.troupe.transport;

/**
 * The congestion window of a stream over a long path: one and a half times the product of the
 * measured bandwidth and the round-trip time. As in TCP BBR, occasional losses are not taken for
 * congestion; heavy loss and a standing queue are. A round lasts for one window of data. Has no
 * clock, and is not thread-safe.
 */
final class BandwidthWindow {
  /**
   * A round is congested if it loses more than a fiftieth of its data, and more than a few
   * datagrams.
   */
  private static final int LOSS_DIVISOR = 50;

  private static final int MIN_CONGESTED_BYTES = 6 << 10;

  private final int minBytes;
  private final int maxBytes;

  /** The estimated bandwidth-delay product. A sender with little to send does not lower it. */
  private long productBytes;

  /** Set by heavy loss, and raised slowly afterwards. */
  private long ceilingBytes;

  private long roundPosition;
  private long roundNanos;
  private long roundLostBytes;

  /** A reduction takes a round to show, so the losses of that round do not count. */
  private boolean isRecovering;

  private boolean hasQueue;

  /** Starts with the given window, at the stream's highest position and total loss so far. */
  BandwidthWindow(
      int minBytes, int initialBytes, int maxBytes, long position, long lostBytes, long now) {
    this.minBytes = minBytes;
    this.maxBytes = maxBytes;
    this.productBytes = Math.ceilDiv(2L * initialBytes, 3);
    this.ceilingBytes = maxBytes;
    beginRound(position, lostBytes, now);
  }

  int bytes() {
    return Math.clamp(Math.min(productBytes * 3 / 2, ceilingBytes), minBytes, maxBytes);
  }

  /** Records that a queue on the path has doubled the round-trip time. */
  void onQueue() {
    hasQueue = true;
  }

  /**
   * Adjusts the window if a round has ended.
   *
   * @param position the highest that has arrived
   * @param lostBytes the total of all gaps so far
   * @param roundTripNanos without queues
   */
  void update(long position, long lostBytes, long roundTripNanos, long now) {
    long sent = position - roundPosition;
    int window = bytes();
    if (sent < window) {
      return;
    }
    long lost = lostBytes - roundLostBytes;
    long measured =
        (long)
            ((double) (sent - lost) * roundTripNanos / Math.max(roundTripNanos, now - roundNanos));
    productBytes = Math.max(measured, hasQueue ? productBytes * 3 / 4 : productBytes);
    isRecovering = !isRecovering && lost > Math.max(MIN_CONGESTED_BYTES, sent / LOSS_DIVISOR);
    ceilingBytes =
        Math.clamp(
            isRecovering ? window * 2L / 3 : ceilingBytes + ceilingBytes / 16, minBytes, maxBytes);
    hasQueue = false;
    beginRound(position, lostBytes, now);
  }

  private void beginRound(long position, long lostBytes, long now) {
    roundPosition = position;
    roundLostBytes = lostBytes;
    roundNanos = now;
  }
}
