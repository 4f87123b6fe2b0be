package io.troupe.sharding.link;

import io.troupe.actors.security.ByteBuffers;
import io.troupe.actors.security.ByteStreamTransport;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;

/** Frames messages in a byte stream, each prefixed with its length as an int. Not thread-safe. */
final class LengthPrefixedFrameCodec {
  private static final int LENGTH_BYTES = Integer.BYTES;
  private static final int DEFAULT_BUFFER_BYTES = 64 << 10;

  private final int maxBytes;
  private final ByteStreamTransport byteStreamTransport;
  private final ByteBuffer received = ByteBuffer.allocate(DEFAULT_BUFFER_BYTES);
  private ByteBuffer buffer = ByteBuffer.allocate(DEFAULT_BUFFER_BYTES);

  /**
   * Creates a decoder.
   *
   * @param maxBytes the maximum message size
   */
  LengthPrefixedFrameCodec(int maxBytes, ByteStreamTransport byteStreamTransport) {
    this.maxBytes = maxBytes;
    this.byteStreamTransport = byteStreamTransport;
  }

  /** Frames a message in a buffer that is ready to send. */
  static ByteBuffer encode(byte[] message) {
    return ByteBuffer.allocate(LENGTH_BYTES + message.length)
        .putInt(message.length)
        .put(message)
        .flip();
  }

  /** Frames a message with its request number. */
  static ByteBuffer encode(long number, byte[] message) {
    return ByteBuffer.allocate(LENGTH_BYTES + Long.BYTES + message.length)
        .putInt(Long.BYTES + message.length)
        .putLong(number)
        .put(message)
        .flip();
  }

  /** Frames a message with its request number and timeout. */
  static ByteBuffer encode(long number, int millis, byte[] message) {
    return ByteBuffer.allocate(LENGTH_BYTES + Long.BYTES + Integer.BYTES + message.length)
        .putInt(Long.BYTES + Integer.BYTES + message.length)
        .putLong(number)
        .putInt(millis)
        .put(message)
        .flip();
  }

  /**
   * Reads from the channel once, and returns all completed messages.
   *
   * @throws EOFException at the end of the stream, even within a message
   * @throws IOException also for an invalid length
   */
  List<byte[]> read(ReadableByteChannel from) throws IOException {
    if (from.read(received.clear()) < 0) {
      throw new EOFException("the peer closed the connection");
    }
    List<byte[]> found = new ArrayList<>();
    byteStreamTransport.receive(received.flip(), plain -> decode(plain, found));
    return found;
  }

  private void decode(ByteBuffer plain, List<byte[]> found) throws IOException {
    while (plain.hasRemaining()) {
      ByteBuffers.move(plain, buffer);
      buffer.flip();
      int missing = 0;
      while (missing == 0) {
        missing = next(found);
      }
      resizeBuffer(missing);
    }
  }

  /** Extracts one message and returns 0, or returns the size needed for the incomplete frame. */
  private int next(List<byte[]> found) throws IOException {
    if (buffer.remaining() < LENGTH_BYTES) {
      return LENGTH_BYTES;
    }
    int length = buffer.getInt(buffer.position());
    if (length < 0 || length > maxBytes) {
      throw new IOException(
          "invalid message length of " + length + " bytes; the limit is " + maxBytes);
    }
    if (buffer.remaining() < LENGTH_BYTES + length) {
      return LENGTH_BYTES + length;
    }
    byte[] message = new byte[length];
    buffer.position(buffer.position() + LENGTH_BYTES).get(message);
    found.add(message);
    return 0;
  }

  private void resizeBuffer(int wanted) {
    int size = Math.max(wanted, DEFAULT_BUFFER_BYTES);
    if (buffer.capacity() != size) {
      buffer = ByteBuffer.allocate(size).put(buffer);
    } else {
      ByteBuffers.compact(buffer);
    }
  }
}
