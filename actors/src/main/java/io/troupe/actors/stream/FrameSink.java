package io.troupe.actors.stream;

import java.lang.foreign.MemorySegment;

/** Sends frames to the peer without blocking. */
interface FrameSink {
  /** The outcome of an attempt to send. */
  enum Sent {
    DONE,
    /** Back pressure: retry later. */
    FULL,
    /** The peer is not connected yet, or no longer. */
    GONE
  }

  /** The payload is copied if and only if the frame was sent. */
  Sent trySend(Frame frame, MemorySegment payload);

  /**
   * Sends a request. Its payload is copied if and only if it was sent.
   *
   * @param beginBy the deadline for starting the request, by the OSD's clock
   */
  default Sent trySend(long connection, long correlation, long beginBy, Pending p) {
    return trySend(
        Frame.request(connection, correlation, p.request(), beginBy, p.payload()), p.payload());
  }

  void close();
}
