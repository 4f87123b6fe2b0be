package io.troupe.transport;

import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.agrona.DirectBuffer;

/**
 * Reassembles fragments directly into the payload's destination, without an intermediate copy. A
 * correct peer sends a session's fragments in order and without gaps; the length and checksum
 * reveal any violation. Not thread-safe.
 */
final class FrameAssembler implements FragmentHandler {
  /** Decides where payloads go. */
  interface FrameHandler {
    /** Returns the receiver of the payload after this header; empty to skip the payload. */
    Optional<PayloadReceiver> begin(ObjectStreamFrameHeader frame, int session);

    /** Reports data that is not a valid frame. Its sender waits for a reply that cannot be sent. */
    default void malformed(int session, String reason) {}

    /** Reports data that the TLS layer has rejected and already logged. */
    default void refused(int session, String reason) {
      malformed(session, reason);
    }
  }

  /** Receives one incoming message. One of the last three methods is called, once. */
  interface PayloadReceiver {
    /** Returns the destination, which has the payload's length. */
    MemorySegment memory();

    /**
     * Whether the destination may still be written, since the request may have been abandoned.
     * After false, the memory is not touched and no further method is called.
     */
    boolean isWanted();

    /** Reports that the message is complete and its payload verified. */
    void complete();

    /** Reports that the message does not match its header, or will never be complete. */
    void damaged(String reason);

    /** Reports that the {@link #memory} is not writable, so a retry would not help. */
    default void unusable(String reason) {
      damaged(reason);
    }
  }

  private static final class PartialFrame {
    final ObjectStreamFrameHeader frame;
    final PayloadReceiver payloadReceiver;
    final MemorySegment into;

    /** A view that checks on each access that the memory is still valid. */
    final ByteBuffer view;

    int filled;

    PartialFrame(ObjectStreamFrameHeader frame, PayloadReceiver payloadReceiver) {
      this.frame = frame;
      this.payloadReceiver = payloadReceiver;
      this.into = payloadReceiver.memory();
      this.view = into.asByteBuffer();
    }
  }

  private FrameHandler frameHandler;
  private final Map<Integer, PartialFrame> partials = new HashMap<>();
  private long traffic;

  FrameAssembler(FrameHandler frameHandler) {
    this.frameHandler = frameHandler;
  }

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    boolean begins = (header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) != 0;
    boolean ends = (header.flags() & FrameDescriptor.END_FRAG_FLAG) != 0;
    acceptFragment(buffer, offset, length, header.sessionId(), begins, ends);
  }

  /** Passes later frames to another handler. */
  void redirect(FrameHandler handler) {
    frameHandler = handler;
  }

  /** Handles a fragment from any transport. */
  void acceptFragment(
      DirectBuffer buffer, int offset, int length, int session, boolean begins, boolean ends) {
    PartialFrame p = partials.remove(session);
    int at = offset;
    if (begins) {
      if (p != null) {
        p.payloadReceiver.damaged("interrupted by another message");
      }
      Optional<PartialFrame> begun = begin(buffer, offset, length, session);
      if (begun.isEmpty()) {
        return;
      }
      p = begun.get();
      at += ObjectStreamFrameHeader.BYTES;
    } else if (p == null) {
      traffic++; // skipped, but the poller must stay awake for the messages behind it
      return;
    }
    if (isWork(p.frame)) {
      traffic++;
    }
    if (!p.payloadReceiver.isWanted()) {
      // The caller owns the memory again, so the rest of the message is ignored.
      return;
    }
    int n = offset + length - at;
    if (n > p.frame.payloadLength() - p.filled) {
      p.payloadReceiver.damaged("longer than its header says");
      return;
    }
    if (copy(buffer, at, p, n)) {
      p.filled += n;
      if (ends) {
        finish(p);
      } else {
        partials.put(session, p);
      }
    }
  }

  /** Counts incomplete input as traffic, since more will follow at once. */
  void countPartialRecord() {
    traffic++;
  }

  /** Reports that no further data of the session can be read. */
  void refused(int session, String reason) {
    frameHandler.refused(session, reason);
  }

  private Optional<PartialFrame> begin(DirectBuffer buffer, int offset, int length, int session) {
    ObjectStreamFrameHeader frame;
    try {
      frame = ObjectStreamFrameHeader.decode(buffer, offset, length);
    } catch (IllegalArgumentException e) {
      frameHandler.malformed(session, String.valueOf(e.getMessage()));
      return Optional.empty();
    }
    return frameHandler
        .begin(frame, session)
        .map(payloadReceiver -> new PartialFrame(frame, payloadReceiver));
  }

  /** Whether a frame counts as traffic. Pings must not keep the pollers awake. */
  private static boolean isWork(ObjectStreamFrameHeader frame) {
    return !frame.isPingOrPong();
  }

  private static void finish(PartialFrame p) {
    if (p.filled != p.frame.payloadLength()) {
      p.payloadReceiver.damaged("shorter than its header says");
      return;
    }
    boolean checksumMatches;
    try {
      checksumMatches = p.frame.matches(p.into);
    } catch (RuntimeException e) {
      p.payloadReceiver.unusable(String.valueOf(e.getMessage()));
      return;
    }
    if (checksumMatches) {
      p.payloadReceiver.complete();
    } else {
      p.payloadReceiver.damaged("checksum mismatch");
    }
  }

  /**
   * Copies a fragment. If the caller has closed the memory or confined it to a thread, only its own
   * request fails.
   */
  private static boolean copy(DirectBuffer from, int at, PartialFrame p, int n) {
    try {
      ByteBuffer source = from.byteBuffer();
      if (source != null) {
        p.view.put(p.filled, source, from.wrapAdjustment() + at, n);
      } else {
        p.view.put(p.filled, from.byteArray(), from.wrapAdjustment() + at, n);
      }
      return true;
    } catch (RuntimeException e) {
      p.payloadReceiver.unusable(String.valueOf(e.getMessage()));
      return false;
    }
  }

  /** Fails the partial messages of sessions that have ended. */
  void retain(IntPredicate isAlive) {
    for (Iterator<Map.Entry<Integer, PartialFrame>> i = partials.entrySet().iterator();
        i.hasNext(); ) {
      Map.Entry<Integer, PartialFrame> e = i.next();
      if (!isAlive.test(e.getKey())) {
        i.remove();
        e.getValue().payloadReceiver.damaged("the sender has disconnected");
      }
    }
  }

  /** Returns and resets the number of received fragments, excluding pings. */
  long takeTraffic() {
    long n = traffic;
    traffic = 0;
    return n;
  }
}
