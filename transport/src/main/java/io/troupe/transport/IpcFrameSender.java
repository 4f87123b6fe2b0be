package io.troupe.transport;

import io.aeron.DirectBufferVector;
import io.aeron.Publication;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Publishes frames in shared memory. Thread-safe if the publication is. */
final class IpcFrameSender implements FrameSink {
  /** The driver moves to the next term within so many tries, or else within its duty cycle. */
  private static final int ROTATIONS = 3;

  /** Per-thread buffers for one frame. */
  private static final class GatherBuffers {
    final UnsafeBuffer header =
        new UnsafeBuffer(ByteBuffer.allocateDirect(ObjectStreamFrameHeader.BYTES));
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
  private final Runnable closed;

  /**
   * Sends through a publication, which it owns.
   *
   * @param closed called when it is closed, once
   */
  IpcFrameSender(Publication publication, PollerWakeupRegistry.Waker listener, Runnable closed) {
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
