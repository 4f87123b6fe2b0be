package io.troupe.gateway.client;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.FsException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes a file in chunks. Small writes are coalesced while a chunk is in flight, and sent as soon
 * as none is. Full chunks are sent at once, up to a window, so that one writer uses all OSDs of a
 * stripe. Thread-safe. After a failure all calls fail.
 */
final class PipelinedOutputStream extends OutputStream {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int INITIAL_BUFFER_BYTES = 1 << 14;

  /** A window for writes at offsets, which may complete in any order. */
  static final int PIPELINED = 8;

  /** A window for appends: their order is that of their completion. */
  static final int SERIAL = 1;

  private final Function<ByteBuffer, CompletionStage<Done>> write;
  private final int window;
  private ByteBuffer next = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);

  /** The buffers of completed chunks. */
  private final Deque<ByteBuffer> spare = new ArrayDeque<>();

  /** The stream offsets of the chunks in flight. */
  private final NavigableSet<Long> inFlight = new TreeSet<>();

  /** Bytes that callers have written. */
  private long acceptedBytes;

  private boolean closed;
  private @Nullable Throwable failure;

  PipelinedOutputStream(int window, Function<ByteBuffer, CompletionStage<Done>> write) {
    this.window = window;
    this.write = write;
  }

  /** Waits for a stage of the client. */
  static <T> T await(CompletionStage<T> stage) throws IOException {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw failed(e);
    }
  }

  private static IOException failed(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return new IOException(cause instanceof FsException ? cause.getMessage() : "failed", cause);
  }

  private void throwIfFailed() throws IOException {
    if (failure != null) {
      throw failed(failure);
    }
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] from, int at, int length) throws IOException {
    Objects.checkFromIndexSize(at, length, from.length);
    if (closed) {
      throw new IOException("the stream is closed");
    }
    int end = at + length;
    int begin = at;
    while (begin < end) {
      throwIfFailed();
      if (!next.hasRemaining() && !grow(end - begin)) {
        waitWhile(() -> failure == null && !next.hasRemaining());
        continue;
      }
      int n = Math.min(end - begin, next.remaining());
      next.put(from, begin, n);
      begin += n;
      acceptedBytes += n;
      sendIfDue();
    }
  }

  private boolean grow(int more) {
    int capacity = next.capacity();
    if (capacity == CHUNK_BYTES) {
      return false;
    }
    int newCapacity = Math.max(2 * capacity, Math.min(CHUNK_BYTES, capacity + more));
    next = ByteBuffer.allocate(Math.min(CHUNK_BYTES, newCapacity)).put(next.flip());
    return true;
  }

  /** An interrupt does not end the wait. */
  private synchronized void waitWhile(BooleanSupplier waits) {
    boolean interrupted = false;
    while (waits.getAsBoolean()) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void sendIfDue() {
    int allowed = next.position() == CHUNK_BYTES ? window : 1;
    if (failure != null || next.position() == 0 || inFlight.size() >= allowed) {
      return;
    }
    ByteBuffer chunk = next.flip();
    long begin = acceptedBytes - chunk.remaining();
    next = spare.isEmpty() ? ByteBuffer.allocate(INITIAL_BUFFER_BYTES) : spare.pop();
    inFlight.add(begin);
    var unused =
        write.apply(chunk).whenComplete((written, failed) -> written(chunk, begin, failed));
  }

  private synchronized void written(ByteBuffer chunk, long begin, @Nullable Throwable failed) {
    inFlight.remove(begin);
    if (failed == null) {
      spare.push(chunk.clear());
      sendIfDue();
    } else if (failure == null) {
      failure = failed;
    }
    notifyAll();
  }

  /** The length of the stream's prefix that has been written to the file. */
  private long doneBytes() {
    return inFlight.isEmpty() ? acceptedBytes - next.position() : inFlight.first();
  }

  /** Waits until all earlier writes are in the file. */
  @Override
  public synchronized void flush() throws IOException {
    long all = acceptedBytes;
    waitWhile(() -> failure == null ? doneBytes() < all : !inFlight.isEmpty());
    throwIfFailed();
  }

  @Override
  public synchronized void close() throws IOException {
    if (!closed) {
      closed = true;
      flush();
    }
  }
}
