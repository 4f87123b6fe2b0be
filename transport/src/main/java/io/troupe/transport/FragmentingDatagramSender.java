package io.troupe.transport;

import static io.aeron.protocol.DataHeaderFlyweight.BEGIN_FLAG;
import static io.aeron.protocol.DataHeaderFlyweight.END_FLAG;

import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.logbuffer.BufferClaim;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Publishes messages to another host, in fragments of one datagram each. Aeron would fragment by
 * the channel's MTU, which is a whole batch here: see {@link BatchingUdpSender}. Thread-safe.
 */
final class FragmentingDatagramSender implements FramePieceSink {
  private final ExclusivePublication publication;
  private final DatagramSize size;
  private final Runnable transmit;
  private final Runnable closed;

  // Guarded by this.
  private final UnsafeBuffer header = new UnsafeBuffer(new byte[ObjectStreamFrameHeader.BYTES]);
  private final UnsafeBuffer body = new UnsafeBuffer(0, 0);
  private final BufferClaim firstOfBatch = new BufferClaim();
  private final BufferClaim following = new BufferClaim();

  /** Whether a message was published only in part, after which the stream is of no use. */
  private boolean broken;

  /** Whether the bytes being published begin a message, and whether they end it. */
  private boolean begins;

  private boolean ends;

  /**
   * Takes ownership of the publication.
   *
   * @param transmit makes the driver send what has been published
   * @param closed called by {@link #close}
   */
  FragmentingDatagramSender(
      ExclusivePublication publication, DatagramSize size, Runnable transmit, Runnable closed) {
    this.publication = publication;
    this.size = size.within(publication.termBufferLength());
    this.transmit = transmit;
    this.closed = closed;
  }

  @Override
  public SendResult trySend(ObjectStreamFrameHeader frame, MemorySegment payload) {
    return send(frame, payload, true, true);
  }

  @Override
  public boolean sendPiece(ObjectStreamFrameHeader frame, int offset, MemorySegment piece) {
    return send(frame, piece, offset == 0, offset + piece.byteSize() == frame.payloadLength())
        == SendResult.DONE;
  }

  @Override
  public synchronized int room(int wanted) {
    if (broken || !publication.isConnected()) {
      return DISCONNECTED;
    }
    return (int) Math.max(0, publication.availableWindow() / size.bytes() - 1)
        * size.payloadBytes();
  }

  @Override
  public int termBytes() {
    return publication.termBufferLength();
  }

  private SendResult send(
      ObjectStreamFrameHeader frame, MemorySegment payload, boolean isFirst, boolean isLast) {
    SendResult sendResult;
    synchronized (this) {
      begins = isFirst;
      ends = isLast;
      frame.encode(header);
      if (payload.byteSize() > 0) {
        IpcFrameSender.wrap(body, payload);
      }
      sendResult = publish(isFirst ? ObjectStreamFrameHeader.BYTES : 0, (int) payload.byteSize());
    }
    return transmitted(sendResult);
  }

  /** Sends the remaining bytes as one message, and leaves the buffer's position unchanged. */
  SendResult trySend(ByteBuffer bytes) {
    SendResult sendResult;
    synchronized (this) {
      begins = true;
      ends = true;
      body.wrap(bytes, bytes.position(), bytes.remaining());
      sendResult = publish(0, bytes.remaining());
    }
    return transmitted(sendResult);
  }

  private SendResult transmitted(SendResult sendResult) {
    if (sendResult == SendResult.DONE) {
      transmit.run();
    }
    return sendResult;
  }

  /** Returns what an attempt to send a message of this length would return now. */
  synchronized SendResult checkCapacity(long messageBytes) {
    if (broken || !publication.isConnected()) {
      return SendResult.GONE;
    }
    // One datagram more than the fragments need, for the padding at the end of a term.
    long needed = (Math.ceilDiv(messageBytes, size.payloadBytes()) + 1) * size.bytes();
    return publication.availableWindow() >= needed ? SendResult.DONE : SendResult.FULL;
  }

  private SendResult publish(int headerBytes, int bodyBytes) {
    int length = headerBytes + bodyBytes;
    SendResult capacity = checkCapacity(length);
    if (capacity != SendResult.DONE) {
      return capacity;
    }
    int batch = size.batchPayloadBytes();
    for (int at = 0; at < length && !broken; at += batch) {
      broken = !publishBatch(at, Math.min(length, at + batch), headerBytes, length);
    }
    return broken ? SendResult.GONE : SendResult.DONE;
  }

  /** Commits the first fragment last, so that a running driver never sends a part of the batch. */
  private boolean publishBatch(int from, int to, int headerBytes, int length) {
    if (!fill(firstOfBatch, from, headerBytes, length)) {
      return false;
    }
    try {
      for (int at = from + size.payloadBytes(); at < to; at += size.payloadBytes()) {
        if (!fill(following, at, headerBytes, length)) {
          return false;
        }
        following.commit();
      }
      return true;
    } finally {
      firstOfBatch.commit();
    }
  }

  /** Returns false if the receiver has gone since {@link #checkCapacity} was checked. */
  private boolean fill(BufferClaim claim, int at, int headerBytes, int length) {
    int bytes = Math.min(size.payloadBytes(), length - at);
    long position;
    do {
      position = publication.tryClaim(bytes, claim);
    } while (position == Publication.ADMIN_ACTION); // the publication has moved to the next term
    if (position < 0) {
      return false;
    }
    claim.flags(
        (byte)
            ((begins && at == 0 ? BEGIN_FLAG : 0) | (ends && at + bytes == length ? END_FLAG : 0)));
    int ofHeader = at == 0 ? headerBytes : 0; // the smallest datagram holds a whole header
    if (ofHeader > 0) {
      claim.buffer().putBytes(claim.offset(), header, 0, ofHeader);
    }
    if (bytes > ofHeader) {
      claim
          .buffer()
          .putBytes(claim.offset() + ofHeader, body, at + ofHeader - headerBytes, bytes - ofHeader);
    }
    return true;
  }

  @Override
  public void close() {
    synchronized (this) {
      publication.close();
    }
    closed.run();
  }
}
