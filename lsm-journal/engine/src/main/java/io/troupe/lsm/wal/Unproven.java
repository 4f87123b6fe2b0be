package io.troupe.lsm.wal;

import java.util.ArrayDeque;

/**
 * Tracks, during replay, the tail of the log that no later frame confirms as synced. Adjacent
 * frames are coalesced to save memory.
 */
final class Unproven {

  private static final int PIECE_BYTES = 64 << 10;

  /** A run of frames that starts at an offset. */
  private record Piece(int from, long lastSequence) {}

  private final ArrayDeque<Piece> pieces = new ArrayDeque<>();
  private long segment;
  private int end;

  void frame(long inSegment, int offset, WalFormat.FrameHeader frame) {
    if (inSegment != segment) {
      pieces.clear(); // a segment is synced before the next one is written to
      segment = inSegment;
    }
    while (!pieces.isEmpty() && pieces.getFirst().lastSequence() <= frame.durable()) {
      pieces.removeFirst();
    }
    end = offset + WalFormat.padded(frame.length());
    long last = frame.firstSequence() + frame.count() - 1;
    if (last <= frame.durable()) {
      return; // the seal of a log that was closed
    }
    boolean joins = !pieces.isEmpty() && offset - pieces.getLast().from() < PIECE_BYTES;
    pieces.addLast(new Piece(joins ? pieces.removeLast().from() : offset, last));
  }

  /** Returns the byte range that may not have been synced. */
  WalReplay.Part part() {
    return new WalReplay.Part(segment, pieces.isEmpty() ? end : pieces.getFirst().from(), end);
  }
}
