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
 * An object stream between hosts within TLS, whose records are the messages of Aeron. Before them
 * the client says in the clear where it listens:
 *
 * <pre>
 *   0 "TroupTLS" | 8 the stream of replies i32 | 12 their channel
 * </pre>
 *
 * Frames are sent from any thread; the rest is for the polling thread.
 */
final class Tunnel implements FrameSink, FragmentHandler {
  private static final long MAGIC = 0x54726f7570544c53L;
  private static final int CHANNEL = Long.BYTES + Integer.BYTES;

  /** What records and fragments add to a frame is less than this, and an eighth of it. */
  private static final int MORE_BYTES = 128 << 10;

  /** Where a client wants its replies. */
  record Opening(String channel, int stream) {
    /** Empty for any other message. */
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

  /** Of the frame that is coming in. */
  private int missingBytes;

  private int session;
  private final Wire.Out opened = this::opened;
  private @Nullable ByteBuffer viewed;
  private ByteBuffer view = ByteBuffer.allocate(0);

  // Under the lock of this.
  private @Nullable DatagramSender out;

  /** Sealed, and so to be sent before all else: TLS counts its records. */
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

  /** A client's end; it begins the handshake. */
  static Tunnel connect(
      StreamSettings settings, Opening opening, DatagramSender out, Assembly assembly)
      throws IOException {
    Tunnel tunnel = new Tunnel(settings.security()::connecting, settings.datagram(), assembly);
    tunnel.sendBy(out);
    tunnel.put(opening.encode());
    tunnel.wire.send();
    return tunnel;
  }

  /** An OSD's end, whose way back is still to be made. */
  static Tunnel accept(StreamSettings settings, Assembly assembly) {
    return new Tunnel(settings.security()::acceptingGuests, settings.datagram(), assembly);
  }

  /** Which it owns from now on. */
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

  // ---- out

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
    } catch (RuntimeException e) { // its caller has closed the memory: half of a frame has gone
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

  /** Sends what found no room before; whether nothing is left. */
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

  // ---- in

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
      assembly.refused(session, "what TLS does not take: " + e.getMessage());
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

  /** A frame begins with a record, which has all of its header. */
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
