package io.troupe.sharding.link;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import jdk.net.ExtendedSocketOptions;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A listening TCP port and its thread, which can serve other non-blocking sockets too. */
final class TcpAcceptor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpAcceptor.class);

  private static final int BACKLOG = 1_024;
  private static final int KEEP_ALIVE_SECONDS = 15;
  private static final int KEEP_ALIVE_TRIES = 3;

  /** Takes over an accepted socket, without blocking. The socket is closed if this fails. */
  interface SocketHandler {
    void accept(SocketChannel channel) throws IOException;
  }

  private final ServerSocketChannel server;
  private final Selector selector;
  private final Duration failurePause;
  private final SocketHandler handler;
  private final Thread thread;
  private boolean isFailing;
  private volatile boolean closed;

  /**
   * Binds the port. Connections wait in the backlog until {@link #start}.
   *
   * @param failurePause follows a failed accept, which usually means that no descriptor is left
   */
  TcpAcceptor(
      InetSocketAddress address, String threadName, Duration failurePause, SocketHandler handler)
      throws IOException {
    if (address.isUnresolved()) {
      throw new IOException(address.getHostString() + " cannot be resolved");
    }
    this.failurePause = failurePause;
    this.handler = handler;
    this.thread = Thread.ofPlatform().daemon().name(threadName).unstarted(this::run);
    this.server = ServerSocketChannel.open();
    try {
      server.bind(address, BACKLOG).configureBlocking(false);
      this.selector = Selector.open();
      server.register(selector, SelectionKey.OP_ACCEPT, (Runnable) this::accept);
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  /** Disables Nagle's algorithm, and enables keep-alive so that a reader notices a dead host. */
  static void setSocketOptions(SocketChannel channel) throws IOException {
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KEEP_ALIVE_TRIES);
  }

  int port() {
    return server.socket().getLocalPort();
  }

  void start() {
    thread.start();
  }

  /** Watches a socket, and closes it with the port. Call it on the acceptor's thread. */
  SelectionKey register(SocketChannel channel, Runnable onReady) throws IOException {
    return channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, onReady);
  }

  private void run() {
    try {
      while (!closed) {
        selector.select(key -> ((Runnable) key.attachment()).run());
      }
    } catch (IOException e) {
      LOG.error("port={} event=port-failed", port(), e);
    } finally {
      selector.keys().forEach(key -> CloseHelper.quietClose(key.channel()));
      CloseHelper.quietClose(selector);
    }
  }

  private void accept() {
    SocketChannel channel = null;
    try {
      channel = server.accept();
      if (channel != null) {
        setSocketOptions(channel);
        handler.accept(channel);
        isFailing = false;
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) { // the last: no thread is left
      CloseHelper.quietClose(channel);
      LOG.debug("event=accept-failed", e);
      if (!isFailing) {
        LOG.warn("port={} event=link-refused reason=\"{}\"", port(), e.toString());
      }
      isFailing = true;
      LockSupport.parkNanos(failurePause.toNanos());
    }
  }

  /** Returns when the port is free again. */
  @Override
  public void close() {
    closed = true;
    selector.wakeup();
    try {
      thread.join(TimeUnit.SECONDS.toMillis(5));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!thread.isAlive()) {
      CloseHelper.quietCloseAll(server, selector);
    }
  }
}
