package io.troupe.transport;

import java.io.IOException;
import java.net.PortUnreachableException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Writes a batch of Aeron frames to a socket with as few system calls as possible. Without
 * segmentation offload it writes the same datagrams one by one. Not thread-safe.
 */
final class DatagramBatchWriter {
  /**
   * Java does not report the errno, so the failure that turned the offload off may be transient.
   */
  static final long RETRY_OFFLOAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A non-blocking UDP socket that sends to one peer. */
  interface Socket {
    /** See {@link UdpOffload#setSegmentSize}. */
    boolean setSegmentSize(int bytes);

    /** Sends all remaining bytes, or returns false if the send buffer is full. */
    boolean write(ByteBuffer datagrams) throws IOException;
  }

  private final Socket socket;
  private final int datagramBytes;
  private final LongSupplier nanoClock;
  private final UnsafeBuffer frames = new UnsafeBuffer(0, 0);
  private boolean segmented;
  private long nextOffloadNanos;

  // The driver offers a batch again from its start if only a part was sent. Sending that part again
  // could fill the socket each time, and the rest would never go.
  private long partialStream;
  private long partialPosition;
  private int partialBytes;

  DatagramBatchWriter(Socket socket, int datagramBytes, LongSupplier nanoClock) {
    this.socket = socket;
    this.datagramBytes = datagramBytes;
    this.nanoClock = nanoClock;
    this.nextOffloadNanos = nanoClock.getAsLong();
  }

  /** Returns how many bytes of the batch have been sent, including those of earlier attempts. */
  int write(ByteBuffer batch) throws IOException {
    int start = batch.position();
    int end = batch.limit();
    frames.wrap(batch);
    if (!segmented && end - start > datagramBytes) {
      tryOffload();
    }
    int at = Math.min(end, start + takeSentEarlier(start));
    try {
      while (at < end) {
        int to = AeronFrameScanner.endOfWrite(frames, at, end, datagramBytes, segmented);
        try {
          if (!socket.write(batch.limit(to).position(at))) {
            break;
          }
          at = to;
        } catch (IOException e) {
          if (e instanceof PortUnreachableException || !stopOffload()) {
            throw e;
          }
        }
      }
    } finally {
      batch.limit(end).position(at);
      if (start < at && at < end) {
        partialStream = AeronFrameScanner.stream(frames, start);
        partialPosition = AeronFrameScanner.position(frames, start);
        partialBytes = at - start;
      }
    }
    return at - start;
  }

  private int takeSentEarlier(int start) {
    if (partialBytes == 0
        || !AeronFrameScanner.isData(frames, start)
        || AeronFrameScanner.stream(frames, start) != partialStream
        || AeronFrameScanner.position(frames, start) != partialPosition) {
      return 0;
    }
    int bytes = partialBytes;
    partialBytes = 0;
    return bytes;
  }

  private void tryOffload() {
    long now = nanoClock.getAsLong();
    if (now - nextOffloadNanos >= 0) {
      nextOffloadNanos = now + RETRY_OFFLOAD_NANOS;
      segmented = socket.setSegmentSize(datagramBytes);
    }
  }

  /**
   * The kernel refuses a segmented write if the path's MTU is smaller than a datagram, or if the
   * device cannot compute checksums. Single datagrams pass, as IP fragments if necessary.
   */
  private boolean stopOffload() {
    if (!segmented || !socket.setSegmentSize(0)) {
      return false;
    }
    segmented = false;
    nextOffloadNanos = nanoClock.getAsLong() + RETRY_OFFLOAD_NANOS;
    return true;
  }
}
