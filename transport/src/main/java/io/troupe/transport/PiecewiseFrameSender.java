package io.troupe.transport;

import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames of any size through a stream with short terms. It sends what fits, keeps a copy of
 * the rest, and accepts no other request or reply until that is sent. The receiver sees ordinary
 * fragments. Thread-safe.
 */
final class PiecewiseFrameSender implements FrameSink {
  private static final int MIN_PIECE_BYTES = 4096;
  private static final int MAX_WAITING_PINGS = 4;

  private final FramePieceSink out;
  private final BufferPool pool;

  /** A payload of up to this size waits for room, which saves the copy. */
  private final int maxUnsplitBytes;

  // Guarded by this.
  private @Nullable ObjectStreamFrameHeader unfinished;
  private PooledNativeBuffer rest = PooledNativeBuffer.EMPTY;
  private int restSent;
  private boolean broken;

  /** Pings and pongs wait here, because a saturated stream would never accept them. */
  private final Deque<ObjectStreamFrameHeader> pings = new ArrayDeque<>();

  private volatile boolean hasRemainder;

  private PiecewiseFrameSender(FramePieceSink out, BufferPool pool) {
    this.out = out;
    this.pool = pool;
    this.maxUnsplitBytes = Math.max(MIN_PIECE_BYTES, out.termBytes() / 8 * 3 - (64 << 10));
  }

  /** Returns a sink for frames of any size, which owns the stream. */
  static FrameSink over(FramePieceSink out, BufferPool pool) {
    return out.termBytes() >= TermLengths.MAX ? out : new PiecewiseFrameSender(out, pool);
  }

  @Override
  public synchronized SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
    if (broken) {
      return SendResult.GONE;
    }
    if (hasRemainder) {
      if (frame.isPingOrPong() && pings.size() < MAX_WAITING_PINGS) {
        pings.add(frame);
        return SendResult.DONE;
      }
      return SendResult.FULL;
    }
    int length = (int) payload.byteSize();
    int room = out.room(ObjectStreamFrameHeader.BYTES + length);
    if (room == FramePieceSink.DISCONNECTED) {
      return SendResult.GONE;
    }
    int first = Math.min(length, room - ObjectStreamFrameHeader.BYTES);
    if (first < length) {
      if (length <= maxUnsplitBytes || first < MIN_PIECE_BYTES || !keep(payload.asSlice(first))) {
        return SendResult.FULL;
      }
      unfinished = frame;
    }
    send(frame, 0, payload.asSlice(0, first));
    updateRemainder();
    return broken ? SendResult.GONE : SendResult.DONE;
  }

  private boolean keep(MemorySegment bytes) {
    Optional<PooledNativeBuffer> buffer = pool.take((int) bytes.byteSize());
    if (buffer.isEmpty()) {
      return false;
    }
    rest = buffer.get();
    restSent = 0;
    try {
      rest.segment().copyFrom(bytes);
    } catch (RuntimeException e) { // the caller has closed its memory
      releaseRest();
      throw e;
    }
    return true;
  }

  private void send(ObjectStreamFrameHeader frame, int offset, MemorySegment piece) {
    broken = true; // stays so if an exception interrupts the piece
    broken = !out.sendPiece(frame, offset, piece);
  }

  @Override
  public boolean hasRemainder() {
    return hasRemainder;
  }

  @Override
  public synchronized boolean sendRemainder() {
    boolean advanced = out.sendRemainder();
    while (!broken && sendNext()) {
      advanced = true;
    }
    updateRemainder();
    return advanced;
  }

  private boolean sendNext() {
    ObjectStreamFrameHeader frame = unfinished;
    if (frame == null && pings.isEmpty()) {
      return false;
    }
    int left =
        frame == null ? ObjectStreamFrameHeader.BYTES : (int) rest.segment().byteSize() - restSent;
    int room = out.room(left);
    if (room < Math.min(left, MIN_PIECE_BYTES)) {
      broken = room == FramePieceSink.DISCONNECTED;
      return false;
    }
    if (frame == null) {
      send(pings.remove(), 0, MemorySegment.NULL);
      return true;
    }
    int bytes = Math.min(left, room);
    send(frame, frame.payloadLength() - left, rest.segment().asSlice(restSent, bytes));
    restSent += bytes;
    if (bytes == left) {
      releaseRest();
    }
    return true;
  }

  private void updateRemainder() {
    hasRemainder = !broken && (unfinished != null || !pings.isEmpty() || out.hasRemainder());
  }

  private void releaseRest() {
    rest.close();
    rest = PooledNativeBuffer.EMPTY;
    unfinished = null;
  }

  @Override
  public boolean isTls() {
    return out.isTls();
  }

  @Override
  public int termBytes() {
    return out.termBytes();
  }

  @Override
  public void close() {
    synchronized (this) {
      broken = true;
      hasRemainder = false;
      releaseRest();
    }
    out.close();
  }
}
