package io.troupe.transport;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Finds the gaps of an incoming stream as its packets arrive, and remembers which have been
 * requested. Aeron itself requests only the first gap, every few milliseconds: over a long path it
 * would repair one gap per round trip, and have each sent many times. Positions are those of {@link
 * AeronFrameScanner#position}. Has no clock, and is not thread-safe.
 */
final class GapTracker {
  /** Aeron requests the gaps that are forgotten. */
  private static final int MAX_REQUESTS = 1024;

  private static final long TERM_MASK = -1L << Integer.SIZE;

  private record Request(long position, int bytes, long sentNanos) {}

  private final Deque<Request> requests = new ArrayDeque<>();
  private boolean hasBegun;
  private long expected;
  private long lostBytes;

  /** Records a packet, and returns how many bytes of its term are newly missing before it. */
  int onPacket(long position, int bytes) {
    if (hasBegun && position - expected < 0) {
      return 0;
    } // a retransmission
    int missing = hasBegun ? (int) Math.min(position - expected, position & ~TERM_MASK) : 0;
    hasBegun = true;
    expected = position + bytes;
    lostBytes += missing;
    return missing;
  }

  long lostBytes() {
    return lostBytes;
  }

  /**
   * Returns whether a gap is to be requested now, which is not the case while an earlier request
   * may still be answered.
   */
  boolean shouldRequest(long position, int bytes, long retryNanos, long now) {
    while (!requests.isEmpty()
        && (requests.size() >= MAX_REQUESTS
            || now - requests.element().sentNanos() >= retryNanos)) {
      requests.remove();
    }
    for (Request request : requests) {
      if (position - request.position() >= 0 && position - request.position() < request.bytes()) {
        return false;
      }
    }
    return requests.add(new Request(position, bytes, now));
  }
}
