package io.troupe.transport;

import io.aeron.driver.CongestionControl;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The receive window of one stream: how many bytes its sender may have in flight to this host. On a
 * local network the window is a part of the socket's receive buffer; a loss halves it, down to one
 * batch, and each window of data that arrives without loss enlarges it again. Over a long path it
 * is a {@link BandwidthWindow}, and the data behind a gap does not count against it. Used within
 * the driver's duty cycle.
 */
final class RttCongestionControl implements CongestionControl {
  /** Holds one batch of datagrams. */
  static final int MIN_BYTES = 64 << 10;

  /** Bounds of the window on a local network; the lower one fits any system's socket buffer. */
  static final int MIN_LAN_BYTES = 128 << 10;

  static final int MAX_LAN_BYTES = 1 << 20;

  /** Shorter round trips count as local: a driver's own pauses are of this length. */
  private static final long LAN_RTT_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /** A busy peer looks like a distant one, so a path is long only if this many probes were slow. */
  private static final int FIRST_PROBES = 5;

  private static final long FIRST_PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MIN_GROWTH_BYTES = MIN_BYTES / 4;
  private static final long UNKNOWN = -1;

  private final int minBytes;
  private final int lanBytes;
  private final int maxBytes;
  private final Consumer<RttCongestionControl> closed;
  private final GapTracker gaps = new GapTracker();

  private long lastProbeNanos;
  private int probes;
  private int answers;

  /** The round-trip time without queues, and the most recent one. */
  private long roundTripNanos = Long.MAX_VALUE;

  private long latestRoundTripNanos;

  /** The highest position that has arrived, now and at the previous answer to a probe. */
  private long highest;

  private long highestAtAnswer;

  /** Null on a local network. */
  private @Nullable BandwidthWindow longPath;

  private int lanWindow;

  /** The stream position from which the local window may grow again. */
  private long growAt = UNKNOWN;

  /** Gaps before this position were sent before the last reduction, and do not cause another. */
  private long reducedUntil;

  /**
   * Starts with the window of a local network.
   *
   * @param termBytes of the stream; Aeron allows half of it to be in flight
   * @param bufferBytes the socket's SO_RCVBUF, which Linux doubles to cover its own overhead
   * @param closed called by {@link #close}
   */
  RttCongestionControl(
      int termBytes,
      int bufferBytes,
      DatagramSize datagram,
      long now,
      Consumer<RttCongestionControl> closed) {
    this.maxBytes = termBytes / 2;
    this.lanBytes =
        Math.min(
            Math.min(maxBytes, bufferBytes),
            Math.clamp(bufferBytes / 4, MIN_LAN_BYTES, MAX_LAN_BYTES));
    this.minBytes = Math.min(lanBytes, Math.max(MIN_BYTES, 2 * datagram.bytes()));
    this.lanWindow = lanBytes;
    this.lastProbeNanos = now - PROBE_NANOS;
    this.closed = closed;
  }

  /**
   * Takes over the measurement of a smaller stream that this one replaces. That stream's data fills
   * the path's queues, so this one's own probes would take a local network for a long path.
   */
  void inheritRoundTrip(RttCongestionControl former) {
    if (former.maxBytes < maxBytes) {
      roundTripNanos = former.roundTripNanos;
    }
  }

  @Override
  public boolean shouldMeasureRtt(long now) {
    return now - lastProbeNanos
        >= (probes < FIRST_PROBES && roundTripNanos > LAN_RTT_NANOS
            ? FIRST_PROBE_NANOS
            : PROBE_NANOS);
  }

  @Override
  public void onRttMeasurementSent(long now) {
    lastProbeNanos = now;
    probes = Math.min(FIRST_PROBES, probes + 1);
  }

  @Override
  public void onRttMeasurement(long now, long rttNanos, InetSocketAddress source) {
    BandwidthWindow window = longPath;
    // A longer route is believed only if this stream cannot have filled a queue.
    if (window != null
        && rttNanos > roundTripNanos
        && (highest - highestAtAnswer < minBytes || window.bytes() == minBytes)) {
      roundTripNanos += (rttNanos - roundTripNanos) / 8;
    }
    roundTripNanos = Math.min(roundTripNanos, rttNanos);
    latestRoundTripNanos = rttNanos;
    highestAtAnswer = highest;
    answers = Math.min(FIRST_PROBES, answers + 1);
    if (roundTripNanos <= LAN_RTT_NANOS || answers < FIRST_PROBES) {
      longPath = null;
    } else if (window == null) {
      longPath = new BandwidthWindow(minBytes, lanWindow, maxBytes, highest, gaps.lostBytes(), now);
    } else if (rttNanos > 2 * roundTripNanos) {
      window.onQueue();
    }
  }

  /** Records a packet, and returns how many bytes before it are to be requested at once. */
  int onPacket(long position, int bytes) {
    int missing = gaps.onPacket(position, bytes);
    return longPath == null ? 0 : missing;
  }

  /** Returns whether a request for a gap is to be sent. */
  boolean shouldRequest(long position, int bytes, long now) {
    return longPath == null
        || gaps.shouldRequest(
            position,
            bytes,
            Math.clamp(latestRoundTripNanos, roundTripNanos, 2 * roundTripNanos)
                + roundTripNanos / 2,
            now);
  }

  @Override
  public long onTrackRebuild(
      long now,
      long consumed,
      long lastStatus,
      long highestPosition,
      long rebuiltFrom,
      long rebuiltTo,
      boolean lost) {
    highest = highestPosition;
    BandwidthWindow window = longPath;
    if (window == null) {
      adjustLanWindow(lastStatus, rebuiltTo, lost);
      return CongestionControl.packOutcome(lanWindow, false);
    }
    window.update(highest, gaps.lostBytes(), roundTripNanos, now);
    // Rounded, because Aeron sends a status message for each change. Frequent ones keep the
    // sender's bursts short.
    long behindGap = Math.max(0, highest - rebuiltTo) / MIN_BYTES * MIN_BYTES;
    return CongestionControl.packOutcome(
        (int) Math.min(maxBytes, window.bytes() + behindGap),
        consumed - lastStatus >= MIN_LAN_BYTES);
  }

  private void adjustLanWindow(long lastStatus, long rebuiltTo, boolean lost) {
    if (lost) {
      if (rebuiltTo >= reducedUntil) {
        reducedUntil = Math.max(highest, lastStatus + lanWindow);
        lanWindow = Math.max(minBytes, lanWindow / 2);
      }
      growAt = reducedUntil + lanWindow;
    } else if (growAt == UNKNOWN) {
      growAt = rebuiltTo + lanWindow;
    } else if (rebuiltTo >= growAt) {
      lanWindow = Math.min(lanBytes, lanWindow + Math.max(MIN_GROWTH_BYTES, lanWindow / 4));
      growAt = rebuiltTo + lanWindow;
    }
  }

  @Override
  public int initialWindowLength() {
    return lanBytes;
  }

  @Override
  public int maxWindowLength() {
    return maxBytes;
  }

  @Override
  public void close() {
    closed.accept(this);
  }
}
