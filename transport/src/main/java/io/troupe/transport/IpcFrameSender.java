package io.troupe.transport;

import io.aeron.DirectBufferVector;
import io.aeron.Publication;
import io.aeron.logbuffer.BufferClaim;
import io.aeron.logbuffer.FrameDescriptor;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Publishes frames in shared memory. Thread-safe if the publication is. */
final class IpcFrameSender implements FramePieceSink {
  /** The driver moves to the next term within so many tries, or else within its duty cycle. */
  private static final int ROTATIONS = 3;

  /** Per-thread buffers for one frame. */
  private static final class GatherBuffers {
    final UnsafeBuffer header =
        new UnsafeBuffer(ByteBuffer.allocateDirect(ObjectStreamFrameHeader.BYTES));
    final BufferClaim claim = new BufferClaim();
    final UnsafeBuffer payload = new UnsafeBuffer(0, 0);
    final DirectBufferVector[] both = {
      new DirectBufferVector(header, 0, ObjectStreamFrameHeader.BYTES),
      new DirectBufferVector(payload, 0, 0)
    };
  }

  private static final ThreadLocal<GatherBuffers> VECTORS =
      ThreadLocal.withInitial(GatherBuffers::new);

  private final Publication publication;
  private final PollerWakeupRegistry.Waker listener;
  private final Runnable updateWindow;
  private final Runnable closed;

  /**
   * Sends through a publication, which it owns.
   *
   * @param updateWindow runs the driver, if it is in this process
   * @param closed called when it is closed, once
   */
  IpcFrameSender(
      Publication publication,
      PollerWakeupRegistry.Waker listener,
      Runnable updateWindow,
      Runnable closed) {
    this.updateWindow = updateWindow;
    this.publication = publication;
    this.listener = listener;
    this.closed = closed;
  }

  @Override
  public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
    GatherBuffers v = VECTORS.get();
    frame.encode(v.header);
    for (int i = 0; i < ROTATIONS; i++) {
      long position = offer(v, payload);
      if (position >= 0) {
        listener.wakeListener();
        return SendResult.DONE;
      }
      // NOT_CONNECTED, CLOSED, or MAX_POSITION_EXCEEDED after 2^55 bytes. All need a new
      // connection.
      if (position != Publication.BACK_PRESSURED && position != Publication.ADMIN_ACTION) {
        return SendResult.GONE;
      }
      if (position == Publication.BACK_PRESSURED) {
        return SendResult.FULL;
      }
    }
    return SendResult.FULL;
  }

  @Override
  public int termBytes() {
    return publication.termBufferLength();
  }

  private int fragmentBytes() {
    return Math.min(publication.maxPayloadLength(), termBytes() / 16);
  }

  @Override
  public int room(int wanted) {
    if (!publication.isConnected()) {
      return DISCONNECTED;
    }
    if (room() < wanted) {
      updateWindow.run();
    }
    return room();
  }

  /** Leaves space for the fragments' headers, and for the padding at the end of a term. */
  private int room() {
    return (int) Math.max(0, publication.availableWindow() / 64 * 63 - fragmentBytes() - 64);
  }

  @Override
  public boolean sendPiece(ObjectStreamFrameHeader frame, int offset, MemorySegment piece) {
    GatherBuffers v = VECTORS.get();
    int length = (int) piece.byteSize();
    int header = offset == 0 ? ObjectStreamFrameHeader.BYTES : 0;
    frame.encode(v.header);
    if (length > 0) {
      wrap(v.payload, piece);
    }
    for (int at = 0; at < length || header > 0; header = 0) {
      int bytes = Math.min(length - at, fragmentBytes() - header);
      long position;
      do {
        position = publication.tryClaim(header + bytes, v.claim);
      } while (position == Publication.ADMIN_ACTION);
      if (position < 0) {
        return false;
      }
      v.claim.buffer().putBytes(v.claim.offset(), v.header, 0, header);
      if (bytes > 0) {
        v.claim.buffer().putBytes(v.claim.offset() + header, v.payload, at, bytes);
      }
      at += bytes;
      int begin = header > 0 ? FrameDescriptor.BEGIN_FRAG_FLAG : 0;
      int end = offset + at == frame.payloadLength() ? FrameDescriptor.END_FRAG_FLAG : 0;
      v.claim.flags((byte) (begin | end)).commit();
    }
    listener.wakeListener();
    return true;
  }

  private long offer(GatherBuffers v, MemorySegment payload) {
    if (payload.byteSize() == 0) {
      return publication.offer(v.header, 0, ObjectStreamFrameHeader.BYTES);
    }
    wrap(v.payload, payload);
    v.both[1].reset(v.payload, 0, (int) payload.byteSize());
    return publication.offer(v.both, null);
  }

  static void wrap(UnsafeBuffer buffer, MemorySegment payload) {
    if (payload.isNative()) {
      buffer.wrap(payload.address(), (int) payload.byteSize());
    } else {
      buffer.wrap(payload.asByteBuffer());
    }
  }

  @Override
  public void close() {
    publication.close();
    closed.run();
  }
}
