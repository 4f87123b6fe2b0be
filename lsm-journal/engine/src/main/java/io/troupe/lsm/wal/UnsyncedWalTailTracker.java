package io.troupe.lsm.wal;

import java.util.ArrayDeque;

/**
 * Tracks, during replay, the tail of the log that no later frame confirms as synced. Adjacent
 * frames are coalesced to save memory.
 */
final class UnsyncedWalTailTracker {

  private static final int EXTENT_BYTES = 64 << 10;

  /** A run of frames that starts at an offset. */
  private record Extent(int from, long lastSequence) {}

  private final ArrayDeque<Extent> extents = new ArrayDeque<>();
  private long segment;
  private int end;

  void onFrame(long inSegment, int offset, WalFormat.FrameHeader frame) {
    if (inSegment != segment) {
      extents.clear(); // a segment is synced before the next one is written to
      segment = inSegment;
    }
    while (!extents.isEmpty() && extents.getFirst().lastSequence() <= frame.durable()) {
      extents.removeFirst();
    }
    end = offset + WalFormat.padded(frame.length());
    long last = frame.firstSequence() + frame.count() - 1;
    if (last <= frame.durable()) {
      return; // the seal of a log that was closed
    }
    boolean joins = !extents.isEmpty() && offset - extents.getLast().from() < EXTENT_BYTES;
    extents.addLast(new Extent(joins ? extents.removeLast().from() : offset, last));
  }

  /** Returns the byte range that may not have been synced. */
  WalReplay.Part unsyncedRange() {
    return new WalReplay.Part(segment, extents.isEmpty() ? end : extents.getFirst().from(), end);
  }
}
