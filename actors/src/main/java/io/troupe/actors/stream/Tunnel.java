package io.troupe.actors.stream;

import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Pieces;
import io.troupe.actors.security.Wire;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An object stream between hosts inside TLS, whose records travel as Aeron messages. The client
 * first sends its reply channel in plaintext:
 *
 * <pre>
 *   0 "TroupTLS" | 8 the stream of replies i32 | 12 their channel
 * </pre>
 *
 * Any thread may send frames; everything else runs on the polling thread.
 */
final class Tunnel implements FrameSink, FragmentHandler {
  private static final long MAGIC = 0x54726f7570544c53L;
  private static final int CHANNEL = Long.BYTES + Integer.BYTES;

  /** TLS records and fragments add less than this, plus an eighth of the frame's size. */
  private static final int MORE_BYTES = 128 << 10;

  /** The client's plaintext first message, which names its reply channel. */
  record Opening(String channel, int stream) {
    /** Decodes a preamble; empty for any other message. */
    static Optional<Opening> of(DirectBuffer message, int at, int length) {
      if (length <= CHANNEL
          || length > Frame.MAX_GREETING
          || message.getLong(at, ByteOrder.BIG_ENDIAN) != MAGIC) {
        return Optional.empty();
      }
      return Optional.of(
          new Opening(
              message.getStringWithoutLengthAscii(at + CHANNEL, length - CHANNEL),
              message.getInt(at + Long.BYTES, ByteOrder.BIG_ENDIAN)));
    }

    ByteBuffer encode() {
      byte[] text = channel.getBytes(StandardCharsets.US_ASCII);
      return ByteBuffer.allocate(CHANNEL + text.length)
          .putLong(MAGIC)
          .putInt(stream)
          .put(text)
          .flip();
    }
  }

  private final Wire wire;
  private final Assembly assembly;
  private final UnsafeBuffer record = new UnsafeBuffer(0, 0);
  private volatile boolean over;

  /** The remaining bytes of the incoming frame. */
  private int missingBytes;

  private int session;
  private final Wire.Out opened = this::opened;
  private @Nullable ByteBuffer viewed;
  private ByteBuffer view = ByteBuffer.allocate(0);

  // Guarded by this.
  private @Nullable DatagramSender out;

  /** Encrypted data that must be sent first, because TLS records have implicit sequence numbers. */
  private final Deque<ByteBuffer> owed = new ArrayDeque<>();

  /** Whether {@link #owed} has entries; lets the polling thread skip the lock. */
  private volatile boolean owes;

  private Tunnel(Function<Wire.Out, Wire> wire, DatagramSize datagram, Assembly assembly) {
    this.wire =
        wire.apply(
            new Wire.Out() {
              @Override
              public void take(ByteBuffer sealed) {
                put(sealed);
              }

              @Override
              public int batchBytes() {
                return datagram.batchPayloadBytes();
              }
            });
    this.assembly = assembly;
  }

  /** Creates a client's end, and starts the handshake. */
  static Tunnel connect(
      StreamSettings settings, Opening opening, DatagramSender out, Assembly assembly)
      throws IOException {
    Tunnel tunnel = new Tunnel(settings.security()::connecting, settings.datagram(), assembly);
    tunnel.sendBy(out);
    tunnel.put(opening.encode());
    tunnel.wire.send();
    return tunnel;
  }

  /** Creates an OSD's end, which has no reply stream yet. */
  static Tunnel accept(StreamSettings settings, Assembly assembly) {
    return new Tunnel(settings.security()::acceptingGuests, settings.datagram(), assembly);
  }

  /** Takes ownership of the outgoing stream. */
  synchronized void sendBy(DatagramSender sender) {
    out = sender;
  }

  boolean isReady() {
    return wire.isReady();
  }

  Optional<Bearer> guest() {
    return wire.guest();
  }

  boolean isOver() {
    return over;
  }

  // ---- sending

  @Override
  public Sent trySend(Frame frame, MemorySegment payload) {
    if (over) {
      return Sent.GONE;
    }
    Sent room = room(payload.byteSize() + payload.byteSize() / 8 + MORE_BYTES);
    if (room != Sent.DONE) {
      return room;
    }
    byte[] header = new byte[Frame.BYTES];
    frame.encode(new UnsafeBuffer(header));
    try {
      if (payload.byteSize() == 0) {
        wire.send(ByteBuffer.wrap(header));
      } else {
        wire.send(ByteBuffer.wrap(header), payload.asByteBuffer());
      }
      return Sent.DONE;
    } catch (IOException e) {
      over = true;
      return Sent.GONE;
    } catch (RuntimeException e) { // the caller closed the memory after part of the frame was sent
      over = true;
      throw e;
    }
  }

  private synchronized Sent room(long bytes) {
    return out == null || !wire.isReady() || !flush() ? Sent.FULL : out.room(bytes);
  }

  private synchronized void put(ByteBuffer sealed) {
    if (out == null || !flush() || out.trySend(sealed) != Sent.DONE) {
      owed.add(Pieces.keep(sealed));
      owes = true;
    }
  }

  /** Sends the queued data; returns whether the queue is now empty. */
  boolean flush() {
    return !owes || sendOwed();
  }

  private synchronized boolean sendOwed() {
    while (!owed.isEmpty() && out != null && out.trySend(owed.element()) == Sent.DONE) {
      owed.remove();
    }
    owes = !owed.isEmpty();
    return !owes;
  }

  // ---- receiving

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    if (over) {
      return;
    }
    session = header.sessionId();
    if (missingBytes > 0 || (header.flags() & FrameDescriptor.END_FRAG_FLAG) == 0 || !isReady()) {
      assembly.sawPart();
    }
    try {
      wire.receive(view(buffer, offset, length), opened);
    } catch (IOException e) {
      over = true;
      assembly.refused(session, "invalid TLS data: " + e.getMessage());
    }
  }

  /** Allocates only when the stream moves to another term: a MiB has 763 fragments. */
  @SuppressWarnings("ReferenceEquality")
  private ByteBuffer view(DirectBuffer buffer, int offset, int length) {
    int at = buffer.wrapAdjustment() + offset;
    ByteBuffer whole = buffer.byteBuffer();
    if (whole == null) {
      return ByteBuffer.wrap(buffer.byteArray(), at, length);
    }
    if (whole != viewed) {
      viewed = whole;
      view = whole.duplicate();
    }
    return view.limit(at + length).position(at);
  }

  /**
   * Handles a decrypted record. Each frame starts a new record, which contains its whole header.
   */
  private void opened(ByteBuffer plain) {
    int length = plain.remaining();
    record.wrap(plain.array(), plain.arrayOffset() + plain.position(), length);
    boolean begins = missingBytes <= 0;
    missingBytes = (begins ? Frame.length(record, length) : missingBytes) - length;
    assembly.take(record, 0, length, session, begins, missingBytes <= 0);
  }

  @Override
  public void close() {
    over = true;
    DatagramSender former;
    synchronized (this) {
      former = out;
      out = null;
      owed.clear();
    }
    if (former != null) {
      former.close();
    }
  }
}
