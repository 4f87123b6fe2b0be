package io.troupe.sharding.link;

import io.troupe.actors.security.ByteBuffers;
import io.troupe.actors.security.ByteStreamTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sending side of a connection. Callers write directly to the socket without blocking, and any
 * remainder is written in the background. Thread-safe.
 */
final class ConnectionWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionWriter.class);

  /** The connection is closed if the peer accepts no bytes for this long. */
  private static final long STALL_MILLIS = 2_000;

  static final int MAX_QUEUED_BYTES = 8 << 20;

  /** One TLS record. */
  private static final int MAX_BATCH_BYTES = 16 << 10;

  private final SocketChannel channel;
  private final ByteStreamTransport byteStreamTransport;
  private final Executor blocking;
  private final Runnable onClosed;
  private final ArrayDeque<ByteBuffer> queue = new ArrayDeque<>();
  private long queuedBytes;

  /** Messages that wait for the end of a {@link SendBatch}. Its lock precedes that of the wire. */
  private final List<ByteBuffer> batched = new ArrayList<>();

  private int batchedBytes;

  /**
   * Creates a writer. The channel must be non-blocking for any write after the handshake.
   *
   * @param wire creates the layer through which all bytes pass
   * @param blocking runs tasks that may wait for the socket
   * @param onClosed called on every close, possibly more than once
   */
  ConnectionWriter(
      SocketChannel channel,
      Function<ByteStreamTransport.ByteSink, ByteStreamTransport> wire,
      Executor blocking,
      Runnable onClosed) {
    this.channel = channel;
    this.byteStreamTransport = wire.apply(this::put);
    this.blocking = blocking;
    this.onClosed = onClosed;
  }

  /** The connection's {@link ByteStreamTransport}, which also decodes incoming bytes. */
  ByteStreamTransport wire() {
    return byteStreamTransport;
  }

  /**
   * Sends a message, in order.
   *
   * @param mayBatch whether it may wait for the end of the current thread's {@link SendBatch}
   * @return false if it was not sent, because the connection is closed or its queue is full
   */
  boolean send(ByteBuffer frame, boolean mayBatch) {
    if (!hasCapacity(frame.remaining())) {
      return false;
    }
    int bytes = frame.remaining();
    while (!tryAppend(frame)) {
      if (!flush()) {
        return false;
      }
    }
    return (mayBatch && bytes < MAX_BATCH_BYTES && SendBatch.tryAdd(this)) || flush();
  }

  private boolean tryAppend(ByteBuffer frame) {
    synchronized (batched) {
      boolean fits = batched.isEmpty() || batchedBytes + frame.remaining() <= MAX_BATCH_BYTES;
      if (fits) {
        batched.add(frame);
        batchedBytes += frame.remaining();
      }
      return fits;
    }
  }

  /** Sends the batched messages of all threads; returns false if the connection has failed. */
  boolean flush() {
    try {
      synchronized (batched) {
        if (!batched.isEmpty()) {
          // Outside this writer's monitor, which is acquired after the wire's lock.
          byteStreamTransport.send(takeBatched());
        }
      }
      return true;
    } catch (IOException | RejectedExecutionException e) { // the latter if the owner is closing
      LOG.debug("event=link-broken", e);
      close();
      return false;
    }
  }

  private ByteBuffer takeBatched() {
    ByteBuffer joined = batched.getFirst();
    if (batched.size() > 1) {
      joined = ByteBuffer.allocate(batchedBytes);
      batched.forEach(joined::put);
      joined.flip();
    }
    batched.clear();
    batchedBytes = 0;
    return joined;
  }

  private synchronized boolean hasCapacity(int bytes) {
    return channel.isOpen() && queuedBytes + bytes <= MAX_QUEUED_BYTES;
  }

  private synchronized void put(ByteBuffer bytes) throws IOException {
    if (queue.isEmpty()) {
      channel.write(bytes);
    }
    if (bytes.hasRemaining()) {
      queuedBytes += bytes.remaining();
      queue.add(ByteBuffers.copyRemaining(bytes));
      if (queue.size() == 1) {
        blocking.execute(this::drainQueue);
      }
    }
  }

  private void drainQueue() {
    try (Selector writable = Selector.open()) {
      channel.register(writable, SelectionKey.OP_WRITE);
      while (writeSome()) {
        if (writable.select(STALL_MILLIS) == 0) {
          throw new IOException("the peer accepted no data for " + STALL_MILLIS + " ms");
        }
        writable.selectedKeys().clear();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("event=link-broken", e);
      close();
    }
  }

  /** Writes as much as possible, and returns whether bytes remain. */
  private synchronized boolean writeSome() throws IOException {
    for (ByteBuffer next = queue.peek(); next != null; next = queue.peek()) {
      queuedBytes -= channel.write(next);
      if (next.hasRemaining()) {
        return true;
      }
      queue.remove();
    }
    return false;
  }

  /** Closes the connection and discards queued bytes. */
  @Override
  public void close() {
    CloseHelper.quietClose(channel); // first, to end a blocking write that holds the monitor
    synchronized (this) {
      queue.clear();
      queuedBytes = 0;
    }
    onClosed.run();
  }
}
