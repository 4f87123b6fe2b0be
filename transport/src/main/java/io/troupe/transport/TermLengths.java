package io.troupe.transport;

/**
 * The lengths of Aeron's term buffers. A stream takes three terms of shared memory at each end, and
 * can have half a term in flight. Both streams of a connection have the same length.
 */
final class TermLengths {
  /** Aeron's minimum, for lightly used connections where shared memory is scarce. */
  static final int MIN = 64 << 10;

  /** For lightly used connections. */
  static final int LIGHT = 256 << 10;

  /**
   * For busy connections on a short but slow path, whose congestion window it holds twice. They
   * grow further only if {@link #MAX} is allowed.
   */
  static final int MEDIUM = 4 << 20;

  /** Holds a whole flow control window. Releases before 0.4 use no other length. */
  static final int MAX = 16 << 20;

  /** With less free space than this, idle connections are closed and none grows. */
  static final long HEADROOM_BYTES = 8 << 20;

  /** What the enlarged connections of one client or one OSD share. */
  static final long BULK_BYTES = 2L << 30;

  private static final long MAX_KEPT_FREE_BYTES = 256 << 20;
  private static final long SCARCE_BYTES = 64 << 20;

  private static final int TERMS_PER_CONNECTION = 6;
  private static final int METADATA_BYTES = 2 * 4096;

  private TermLengths() {}

  static long connectionBytes(int term) {
    return (long) TERMS_PER_CONNECTION * term + METADATA_BYTES;
  }

  static int light(long freeBytes) {
    return freeBytes < SCARCE_BYTES ? MIN : LIGHT;
  }

  /** The space that enlarged connections leave for new ones, and for their own shrinking. */
  private static long keptFree(long totalBytes) {
    return Math.clamp(totalBytes / 8, HEADROOM_BYTES, MAX_KEPT_FREE_BYTES);
  }

  /**
   * The longest term to which so many connections may grow at once. One takes at most a third of
   * the spare space.
   */
  static int affordable(long freeBytes, long totalBytes, int connections) {
    return within((freeBytes - keptFree(totalBytes)) / Math.max(3, connections));
  }

  /** The longest term that an OSD's space allows a connection, see {@link FrameBody.Grant}. */
  static int granted(int current, long freeBytes, long totalBytes, int mayGrow) {
    if (freeBytes < HEADROOM_BYTES / 2) {
      return 0;
    }
    return freeBytes < keptFree(totalBytes) / 2
        ? Math.min(current, LIGHT)
        : Math.max(current, affordable(freeBytes, totalBytes, mayGrow));
  }

  /** The longest term for each of so many enlarged connections. */
  static int fairShare(int connections) {
    return Math.max(LIGHT, within(BULK_BYTES / Math.max(1, connections)));
  }

  private static int within(long bytes) {
    return Integer.highestOneBit(Math.clamp(bytes / TERMS_PER_CONNECTION, MIN, MAX));
  }

  static String publication(String channel, int term, DatagramSize datagram) {
    String sized = channel + (channel.contains("?") ? "|" : "?") + "term-length=" + term;
    if (term > LIGHT) {
      return sized;
    }
    int datagramBytes = datagram.within(term).bytes();
    int mtu = Math.min(datagram.batchBytes(), term / 8 / datagramBytes * datagramBytes);
    return sized + "|linger=500ms|mtu=" + mtu; // a short linger returns the memory sooner
  }
}
