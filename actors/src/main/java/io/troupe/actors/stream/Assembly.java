package io.troupe.actors.stream;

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
 * Puts fragments together, straight into where the payload belongs: no copy in between. A session's
 * fragments come in order and without a gap as long as its other end is sound; where they do not,
 * length and checksum tell. One thread.
 */
final class Assembly implements FragmentHandler {
  /** Decides where payloads go. */
  interface Target {
    /** Where to put what follows that header; empty: it is passed over. */
    Optional<Slot> begin(Frame frame, int session);

    /** What came is no frame: whoever sent it waits for an answer that nobody can give. */
    default void broken(int session, String why) {}

    /** The same of what TLS does not take, which that has logged. */
    default void refused(int session, String why) {
      broken(session, why);
    }
  }

  /** One message on its way in. One of the last three is called, once. */
  interface Slot {
    /** Of the payload's length. */
    MemorySegment memory();

    /**
     * Whether the memory is still to be written to: who waits for it may have given up in between.
     * If not, it is not touched any more, and nothing more is called.
     */
    boolean isWanted();

    /** The message is there and its payload verified. */
    void complete();

    /** It is not what its header says, or will never be whole. */
    void damaged(String why);

    /** The {@link #memory} cannot be written to: another attempt would not help. */
    default void unusable(String why) {
      damaged(why);
    }
  }

  private static final class Partial {
    final Frame frame;
    final Slot slot;
    final MemorySegment into;

    /** A view that asks on each access whether the memory is still its owner's. */
    final ByteBuffer view;

    int filled;

    Partial(Frame frame, Slot slot) {
      this.frame = frame;
      this.slot = slot;
      this.into = slot.memory();
      this.view = into.asByteBuffer();
    }
  }

  private final Target target;
  private final Map<Integer, Partial> partials = new HashMap<>();
  private long traffic;

  Assembly(Target target) {
    this.target = target;
  }

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    boolean begins = (header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) != 0;
    boolean ends = (header.flags() & FrameDescriptor.END_FRAG_FLAG) != 0;
    take(buffer, offset, length, header.sessionId(), begins, ends);
  }

  /** A part of a message, whichever way it has come. */
  void take(
      DirectBuffer buffer, int offset, int length, int session, boolean begins, boolean ends) {
    Partial p = partials.remove(session);
    int at = offset;
    if (begins) {
      if (p != null) {
        p.slot.damaged("another message began within it");
      }
      Optional<Partial> begun = begin(buffer, offset, length, session);
      if (begun.isEmpty()) {
        return;
      }
      p = begun.get();
      at += Frame.BYTES;
    } else if (p == null) {
      traffic++; // nobody wants it, and what comes behind it waits for a poller that is awake
      return;
    }
    if (isWork(p.frame)) {
      traffic++;
    }
    if (!p.slot.isWanted()) {
      // Its memory is the caller's again, whatever the rest of the message says.
      return;
    }
    int n = offset + length - at;
    if (n > p.frame.payloadLength() - p.filled) {
      p.slot.damaged("longer than its header says");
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

  /** Something came that is not whole enough to be taken yet, and more follows at once. */
  void sawPart() {
    traffic++;
  }

  /** Nothing more of that session can be read. */
  void refused(int session, String why) {
    target.refused(session, why);
  }

  private Optional<Partial> begin(DirectBuffer buffer, int offset, int length, int session) {
    Frame frame;
    try {
      frame = Frame.decode(buffer, offset, length);
    } catch (IllegalArgumentException e) {
      target.broken(session, String.valueOf(e.getMessage()));
      return Optional.empty();
    }
    return target.begin(frame, session).map(slot -> new Partial(frame, slot));
  }

  /** What asks whether the other end is there must not keep the threads of both awake. */
  private static boolean isWork(Frame frame) {
    return switch (frame.kind()) {
      case PING, PONG -> false;
      case HELLO, WELCOME, READ, WRITE, REWRITE, SHOW, BATCH, REPLY, BATCH_REPLY, BYE -> true;
    };
  }

  private static void finish(Partial p) {
    if (p.filled != p.frame.payloadLength()) {
      p.slot.damaged("shorter than its header says");
      return;
    }
    boolean isRight;
    try {
      isRight = Frame.checksum(p.into) == p.frame.payloadChecksum();
    } catch (RuntimeException e) {
      p.slot.unusable(String.valueOf(e.getMessage()));
      return;
    }
    if (isRight) {
      p.slot.complete();
    } else {
      p.slot.damaged("its checksum differs");
    }
  }

  /**
   * Callers may close their memory or have it for one thread alone: that is asked with each copy,
   * and harms their own request only.
   */
  private static boolean copy(DirectBuffer from, int at, Partial p, int n) {
    try {
      ByteBuffer source = from.byteBuffer();
      if (source != null) {
        p.view.put(p.filled, source, from.wrapAdjustment() + at, n);
      } else {
        p.view.put(p.filled, from.byteArray(), from.wrapAdjustment() + at, n);
      }
      return true;
    } catch (RuntimeException e) {
      p.slot.unusable(String.valueOf(e.getMessage()));
      return false;
    }
  }

  /** Gives up messages of sessions that have ended: their rest will never come. */
  void retain(IntPredicate isAlive) {
    for (Iterator<Map.Entry<Integer, Partial>> i = partials.entrySet().iterator(); i.hasNext(); ) {
      Map.Entry<Integer, Partial> e = i.next();
      if (!isAlive.test(e.getKey())) {
        i.remove();
        e.getValue().slot.damaged("its sender is gone");
      }
    }
  }

  /** Fragments of other messages than pings since this was asked for last. */
  long takeTraffic() {
    long n = traffic;
    traffic = 0;
    return n;
  }
}
