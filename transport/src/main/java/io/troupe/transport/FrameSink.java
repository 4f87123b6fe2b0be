package io.troupe.transport;

import java.lang.foreign.MemorySegment;

/** Sends frames to the peer without blocking. */
interface FrameSink {
  /** The outcome of an attempt to send. */
  enum SendResult {
    DONE,
    /** Back pressure: retry later. */
    FULL,
    /** The peer is not connected yet, or no longer. */
    GONE
  }

  /** The payload is copied if and only if the frame was sent. */
  SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload);

  /**
   * Sends a request. Its payload is copied if and only if it was sent.
   *
   * @param startDeadline the deadline for starting the request, by the OSD's clock
   */
  default SendResult trySend(
      int version,
      long connection,
      long correlation,
      long startDeadline,
      PendingClientObjectRequest p) {
    MemorySegment payload = p.payload();
    FrameBody body = new FrameBody.Request(startDeadline, p.request());
    return trySend(
        ObjectStreamFrameHeader.of(version, connection, correlation, body, payload), payload);
  }

  /** Whether a part of an accepted frame waits for {@link #sendRemainder}. */
  default boolean hasRemainder() {
    return false;
  }

  /** Sends as much of the remainder as fits; returns whether anything was sent. */
  default boolean sendRemainder() {
    return false;
  }

  /** The length of the stream's terms, see {@link TermLengths}; 0 if it has none. */
  default int termBytes() {
    return 0;
  }

  /** Whether the stream runs within TLS, in both directions. */
  default boolean isTls() {
    return false;
  }

  void close();
}
