package io.troupe.transport;

import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.troupe.actors.security.ByteBuffers;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.CertificateSubject;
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
final class TlsTunnel implements FramePieceSink, FragmentHandler {
  private static final long MAGIC = 0x54726f7570544c53L;
  private static final int CHANNEL = Long.BYTES + Integer.BYTES;

  /** TLS records and fragments add less than this, plus an eighth of the frame's size. */
  private static final int OVERHEAD_BYTES = 128 << 10;

  /** The client's plaintext first message, which names its reply channel. */
  record Preamble(String channel, int stream) {
    /** Decodes a preamble; empty for any other message. */
    static Optional<Preamble> of(DirectBuffer message, int at, int length) {
      if (length <= CHANNEL
          || length > ObjectStreamFrameHeader.MAX_GREETING
          || message.getLong(at, ByteOrder.BIG_ENDIAN) != MAGIC) {
        return Optional.empty();
      }
      return Optional.of(
          new Preamble(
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

  private final ByteStreamTransport byteStreamTransport;
  private final FrameAssembler frameAssembler;
  private final UnsafeBuffer record = new UnsafeBuffer(0, 0);
  private volatile boolean closed;
  private volatile int termBytes;

  /** The remaining bytes of the incoming frame. */
  private int missingBytes;

  private int session;
  private final ByteStreamTransport.ByteSink onDecrypted = this::onDecrypted;
  private @Nullable ByteBuffer viewed;
  private ByteBuffer view = ByteBuffer.allocate(0);

  // Guarded by this.
  private @Nullable FragmentingDatagramSender out;

  /** Encrypted data that must be sent first, because TLS records have implicit sequence numbers. */
  private final Deque<ByteBuffer> unsent = new ArrayDeque<>();

  /** Whether {@link #unsent} has entries; lets the polling thread skip the lock. */
  private volatile boolean hasUnsent;

  private TlsTunnel(
      Function<ByteStreamTransport.ByteSink, ByteStreamTransport> wire,
      DatagramSize datagram,
      FrameAssembler frameAssembler) {
    this.byteStreamTransport =
        wire.apply(
            new ByteStreamTransport.ByteSink() {
              @Override
              public void accept(ByteBuffer encrypted) {
                sendOrQueue(encrypted);
              }

              @Override
              public int batchBytes() {
                return datagram.batchPayloadBytes();
              }
            });
    this.frameAssembler = frameAssembler;
  }

  /** Creates a client's end, and starts the handshake. */
  static TlsTunnel connect(
      ObjectStreamSettings settings,
      Preamble preamble,
      FragmentingDatagramSender out,
      FrameAssembler frameAssembler)
      throws IOException {
    TlsTunnel tunnel =
        new TlsTunnel(settings.tlsContext()::connecting, settings.datagram(), frameAssembler);
    tunnel.setSender(out);
    tunnel.sendOrQueue(preamble.encode());
    tunnel.byteStreamTransport.send();
    return tunnel;
  }

  /** Creates an OSD's end, which has no reply stream yet. */
  static TlsTunnel accept(ObjectStreamSettings settings, FrameAssembler frameAssembler) {
    return new TlsTunnel(
        settings.tlsContext()::acceptingUntrusted, settings.datagram(), frameAssembler);
  }

  /** Takes ownership of the outgoing stream. */
  synchronized void setSender(FragmentingDatagramSender sender) {
    out = sender;
    termBytes = sender.termBytes();
  }

  boolean isReady() {
    return byteStreamTransport.isReady();
  }

  Optional<CertificateSubject> untrustedClient() {
    return byteStreamTransport.untrustedClient();
  }

  boolean isClosed() {
    return closed;
  }

  // ---- sending

  @Override
  public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
    if (closed) {
      return SendResult.GONE;
    }
    SendResult capacity =
        checkCapacity(payload.byteSize() + payload.byteSize() / 8 + OVERHEAD_BYTES);
    if (capacity != SendResult.DONE) {
      return capacity;
    }
    return sendPiece(frame, 0, payload) ? SendResult.DONE : SendResult.GONE;
  }

  @Override
  public synchronized int room(int wanted) {
    if (closed) {
      return DISCONNECTED;
    }
    if (out == null || !byteStreamTransport.isReady() || !flush()) {
      return 0;
    }
    int room = out.room(wanted);
    return room == DISCONNECTED ? room : room - room / 16; // the rest is for the records' overhead
  }

  @Override
  public boolean isTls() {
    return true;
  }

  @Override
  public int termBytes() {
    return termBytes;
  }

  @Override
  public boolean hasRemainder() {
    return hasUnsent && !closed;
  }

  @Override
  public boolean sendRemainder() {
    return hasUnsent && sendUnsent();
  }

  @Override
  public boolean sendPiece(ObjectStreamFrameHeader frame, int offset, MemorySegment piece) {
    byte[] header = new byte[ObjectStreamFrameHeader.BYTES];
    frame.encode(new UnsafeBuffer(header));
    try {
      if (offset > 0) {
        byteStreamTransport.send(piece.asByteBuffer());
      } else if (piece.byteSize() == 0) {
        byteStreamTransport.send(ByteBuffer.wrap(header));
      } else {
        byteStreamTransport.send(ByteBuffer.wrap(header), piece.asByteBuffer());
      }
      return true;
    } catch (IOException e) {
      closed = true;
      return false;
    } catch (RuntimeException e) { // the caller closed the memory after part of the frame was sent
      closed = true;
      throw e;
    }
  }

  private synchronized SendResult checkCapacity(long bytes) {
    return out == null || !byteStreamTransport.isReady() || !flush()
        ? SendResult.FULL
        : out.checkCapacity(bytes);
  }

  private synchronized void sendOrQueue(ByteBuffer encrypted) {
    if (out == null || !flush() || out.trySend(encrypted) != SendResult.DONE) {
      unsent.add(ByteBuffers.copyRemaining(encrypted));
      hasUnsent = true;
    }
  }

  /** Sends the queued data; returns whether the queue is now empty. */
  boolean flush() {
    return !hasUnsent || sendUnsent();
  }

  private synchronized boolean sendUnsent() {
    while (!unsent.isEmpty() && out != null && out.trySend(unsent.element()) == SendResult.DONE) {
      unsent.remove();
    }
    hasUnsent = !unsent.isEmpty();
    return !hasUnsent;
  }

  // ---- receiving

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    if (closed) {
      return;
    }
    session = header.sessionId();
    if (missingBytes > 0 || (header.flags() & FrameDescriptor.END_FRAG_FLAG) == 0 || !isReady()) {
      frameAssembler.countPartialRecord();
    }
    try {
      byteStreamTransport.receive(view(buffer, offset, length), onDecrypted);
    } catch (IOException e) {
      closed = true;
      frameAssembler.refused(session, "invalid TLS data: " + e.getMessage());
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
  private void onDecrypted(ByteBuffer plain) {
    int length = plain.remaining();
    record.wrap(plain.array(), plain.arrayOffset() + plain.position(), length);
    boolean begins = missingBytes <= 0;
    missingBytes =
        (begins ? ObjectStreamFrameHeader.length(record, length) : missingBytes) - length;
    frameAssembler.acceptFragment(record, 0, length, session, begins, missingBytes <= 0);
  }

  @Override
  public void close() {
    closed = true;
    FragmentingDatagramSender former;
    synchronized (this) {
      former = out;
      out = null;
      unsent.clear();
    }
    if (former != null) {
      former.close();
    }
  }
}
