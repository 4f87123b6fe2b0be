package io.troupe.bench.faults;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Writes data that identifies the write that produced it. */
final class VerifiableDataWriter {
  private VerifiableDataWriter() {}

  /** Fills a range with one number. */
  static void write(FileChannel to, long offset, int lengthBytes, long number) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
    while (bytes.hasRemaining()) {
      bytes.putLong(number);
    }
    bytes.flip();
    while (bytes.hasRemaining()) {
      to.write(bytes, offset + bytes.position());
    }
  }
}
