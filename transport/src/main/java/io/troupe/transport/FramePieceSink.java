package io.troupe.transport;

import java.lang.foreign.MemorySegment;

/** A stream that also accepts a frame in pieces, between which no other frame may be sent. */
interface FramePieceSink extends FrameSink {
  int DISCONNECTED = -1;

  /**
   * Returns how many bytes, including a header, the stream accepts now, or {@link #DISCONNECTED}.
   *
   * @param wanted with less room than this, the stream tries to make more
   */
  int room(int wanted);

  /**
   * Sends a piece that fits into the {@link #room}. The first piece is preceded by the header.
   *
   * @param offset of the piece in the frame's payload
   * @return false if the stream is of no further use
   */
  boolean sendPiece(ObjectStreamFrameHeader frame, int offset, MemorySegment piece);
}
