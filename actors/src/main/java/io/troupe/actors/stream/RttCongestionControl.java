package io.troupe.actors.stream;

import io.aeron.driver.CongestionControl;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/**
 * The receive window of one stream: how many bytes its sender may have in flight to this host. The
 * target grows with the round-trip time, since a fixed window limits the throughput of a long path.
 * It never exceeds the socket's receive buffer, because a busy peer looks like a distant one and
 * then sends its whole window in one burst. A loss halves the window, down to one batch, and each
 * window of data that arrives without loss enlarges it again. Used within the driver's duty cycle.
 */
final class RttCongestionControl implements CongestionControl {
  /** Holds one batch of datagrams. */
  static final int MIN_BYTES = 64 << 10;

  /** Bounds of the window on a local network; the lower one fits any system's socket buffer. */
  static final int MIN_LAN_BYTES = 128 << 10;

  static final int MAX_LAN_BYTES = 1 << 20;

  /** Shorter round trips count as local: a driver's own pauses are of this length. */
  private static final long LAN_RTT_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIN_GROWTH_BYTES = MIN_BYTES / 4;
  private static final long UNKNOWN = -1;

  private final int minBytes;
  private final int lanBytes;
  private final int maxBytes;
  private long lastProbeNanos;
  private long roundTripNanos = LAN_RTT_NANOS;
  private boolean measured;
  private int window;

  /** The stream position from which the window may grow again. */
  private long growAt = UNKNOWN;

  /** Gaps before this position were sent before the last reduction, and do not cause another. */
  private long reducedUntil;

  /**
   * Starts with the window of a local network.
   *
   * @param termBytes of the stream; Aeron allows half of it to be in flight
   * @param bufferBytes the socket's SO_RCVBUF, which Linux doubles to cover its own overhead
   */
  RttCongestionControl(int termBytes, int bufferBytes, DatagramSize datagram, long now) {
    this.maxBytes = Math.min(termBytes / 2, bufferBytes);
    this.lanBytes = Math.min(maxBytes, Math.clamp(bufferBytes / 4, MIN_LAN_BYTES, MAX_LAN_BYTES));
    this.minBytes = Math.min(lanBytes, Math.max(MIN_BYTES, 2 * datagram.bytes()));
    this.window = lanBytes;
    this.lastProbeNanos = now - MEASURE_NANOS;
  }

  @Override
  public boolean shouldMeasureRtt(long now) {
    return now - lastProbeNanos >= MEASURE_NANOS;
  }

  @Override
  public void onRttMeasurementSent(long now) {
    lastProbeNanos = now;
  }

  @Override
  public void onRttMeasurement(long now, long rttNanos, InetSocketAddress source) {
    // Queues on the path lengthen the round trip, which must not enlarge the window at once.
    roundTripNanos =
        measured && rttNanos > roundTripNanos
            ? roundTripNanos + (rttNanos - roundTripNanos) / 8
            : Math.max(LAN_RTT_NANOS, rttNanos);
    measured = true;
  }

  @Override
  public long onTrackRebuild(
      long now,
      long consumed,
      long lastStatus,
      long highest,
      long rebuiltFrom,
      long rebuiltTo,
      boolean lost) {
    if (lost) {
      if (rebuiltTo >= reducedUntil) {
        reducedUntil = Math.max(highest, lastStatus + window);
        window = Math.max(minBytes, window / 2);
      }
      growAt = reducedUntil + window;
    } else if (growAt == UNKNOWN) {
      growAt = rebuiltTo + window;
    } else if (rebuiltTo >= growAt) {
      long target = Math.min(maxBytes, lanBytes * (roundTripNanos / LAN_RTT_NANOS));
      window = (int) Math.min(target, window + Math.max(MIN_GROWTH_BYTES, window / 4));
      growAt = rebuiltTo + window;
    }
    return CongestionControl.packOutcome(window, false);
  }

  @Override
  public int initialWindowLength() {
    return window;
  }

  @Override
  public int maxWindowLength() {
    return maxBytes;
  }

  @Override
  public void close() {}
}
