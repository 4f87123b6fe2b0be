package io.troupe.sharding.link;

import io.troupe.actors.security.Pieces;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Wire;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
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
final class LinkWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LinkWriter.class);

  private static final int CONNECT_MILLIS = 2_000;

  private static final int HANDSHAKE_BYTES = 4096;

  /** The connection is closed if the peer accepts no bytes for this long. */
  private static final long STALL_MILLIS = 2_000;

  static final int MAX_WAITING_BYTES = 8 << 20;

  private final SocketChannel channel;
  private final Wire wire;
  private final Executor blocking;
  private final Runnable closed;
  private final ArrayDeque<ByteBuffer> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /**
   * Creates a writer for a non-blocking channel.
   *
   * @param wire creates the layer through which all bytes pass
   * @param blocking runs tasks that may wait for the socket
   * @param closed called on every close, possibly more than once
   */
  LinkWriter(
      SocketChannel channel, Function<Wire.Out, Wire> wire, Executor blocking, Runnable closed) {
    this.channel = channel;
    this.wire = wire.apply(this::put);
    this.blocking = blocking;
    this.closed = closed;
  }

  /**
   * Connects and waits for the peer's acknowledgement, since the kernel accepts connections even if
   * the process hangs.
   *
   * @param greeting the first message
   * @param blocking runs tasks that may wait for the socket
   */
  static LinkWriter connect(
      InetSocketAddress to, Security security, ByteBuffer greeting, Executor blocking)
      throws IOException {
    SocketChannel channel = SocketChannel.open();
    try {
      channel.socket().connect(to, CONNECT_MILLIS);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.socket().setSoTimeout(CONNECT_MILLIS);
      LinkWriter link = new LinkWriter(channel, security::connecting, blocking, () -> {});
      link.wire.send(greeting);
      link.awaitReader();
      channel.configureBlocking(false);
      return link;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  private void awaitReader() throws IOException {
    byte[] came = new byte[HANDSHAKE_BYTES];
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    while (answer.size() == 0) {
      int bytes = channel.socket().getInputStream().read(came);
      if (bytes < 0) {
        throw new IOException("refused");
      }
      wire.receive(ByteBuffer.wrap(came, 0, bytes), plain -> answer.write(plain.get()));
    }
    if (answer.toByteArray()[0] != Incoming.READS) {
      throw new IOException("refused");
    }
  }

  /** The connection's {@link Wire}, which also decodes incoming bytes. */
  Wire wire() {
    return wire;
  }

  /**
   * Sends a message, in order.
   *
   * @return false if it was not sent, because the connection is closed or its queue is full
   */
  boolean send(ByteBuffer frame) {
    if (!hasRoom(frame.remaining())) {
      return false;
    }
    try {
      wire.send(frame); // outside this monitor, which is acquired after the wire's lock
      return true;
    } catch (IOException | RejectedExecutionException e) { // the latter if the owner is closing
      LOG.debug("event=link-broken", e);
      close();
      return false;
    }
  }

  private synchronized boolean hasRoom(int bytes) {
    return channel.isOpen() && waitingBytes + bytes <= MAX_WAITING_BYTES;
  }

  private synchronized void put(ByteBuffer bytes) throws IOException {
    if (waiting.isEmpty()) {
      channel.write(bytes);
    }
    if (bytes.hasRemaining()) {
      waitingBytes += bytes.remaining();
      waiting.add(Pieces.keep(bytes));
      if (waiting.size() == 1) {
        blocking.execute(this::writeWaiting);
      }
    }
  }

  private void writeWaiting() {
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
    for (ByteBuffer next = waiting.peek(); next != null; next = waiting.peek()) {
      waitingBytes -= channel.write(next);
      if (next.hasRemaining()) {
        return true;
      }
      waiting.remove();
    }
    return false;
  }

  /** Closes the connection and discards queued bytes. */
  @Override
  public synchronized void close() {
    waiting.clear();
    waitingBytes = 0;
    CloseHelper.quietClose(channel);
    closed.run();
  }
}
