package io.troupe.node.it;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Buffers the output of an {@link InJvmCommand} for one reader. Unlike a pipe, it survives an
 * interrupt of a writer.
 */
final class CapturedOutput extends InputStream {
  private static final byte[] END = {};

  private final BlockingQueue<byte[]> chunks = new LinkedBlockingQueue<>();
  private ByteArrayInputStream current = new ByteArrayInputStream(END);
  private volatile boolean hasEnded;

  /** Returns false after {@link #end}. */
  boolean add(byte[] bytes, int offset, int length) {
    if (hasEnded) {
      return false;
    }
    return length == 0 || chunks.add(Arrays.copyOfRange(bytes, offset, offset + length));
  }

  void end() {
    hasEnded = true;
    chunks.add(END);
  }

  @Override
  public int read() throws InterruptedIOException {
    return fill() ? current.read() : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws InterruptedIOException {
    return fill() ? current.read(into, offset, length) : -1;
  }

  private boolean fill() throws InterruptedIOException {
    if (current.available() == 0 && !(hasEnded && chunks.isEmpty())) {
      try {
        current = new ByteArrayInputStream(chunks.take());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
    return current.available() > 0;
  }
}
