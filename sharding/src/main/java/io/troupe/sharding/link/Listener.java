package io.troupe.sharding.link;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts TCP connections, each of which gets its own thread. */
final class Listener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

  /** The local end of an accepted connection. */
  interface Taken extends AutoCloseable {
    void start();

    /** Whether the peer has completed the handshake and sent a valid first message. */
    boolean isGreeted();

    @Override
    void close();
  }

  /** Creates the local end of each accepted connection. */
  interface Taker {
    /**
     * Creates a link that is not started yet.
     *
     * @param ended must be called when the link has closed
     */
    Taken take(SocketChannel channel, Consumer<Taken> ended) throws IOException;
  }

  private static final long GREETING_SECONDS = 5;
  private static final int KEEP_ALIVE_SECONDS = 15;
  private static final int KEEP_ALIVE_TRIES = 3;

  /** The pause after a failed accept, as when file descriptors run out. */
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(100);

  private final ServerSocketChannel server;
  private final Connections links;

  private Listener(ServerSocketChannel server, int mostAtOnce, Taker taker) {
    this.server = server;
    this.links = new Connections(mostAtOnce, Duration.ofSeconds(GREETING_SECONDS), taker);
  }

  static Listener open(String host, int mostAtOnce, Taker taker) throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, 0);
    if (address.isUnresolved()) {
      throw new IOException(host + " cannot be resolved");
    }
    ServerSocketChannel server = ServerSocketChannel.open();
    try {
      server.bind(address);
      Listener listener = new Listener(server, mostAtOnce, taker);
      Thread thread = new Thread(listener::run, "link-listener");
      thread.setDaemon(true);
      thread.start();
      return listener;
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  int port() throws IOException {
    return ((InetSocketAddress) server.getLocalAddress()).getPort();
  }

  /** Whether another connection can be accepted. */
  boolean hasRoom() {
    return links.hasRoom();
  }

  private void run() {
    boolean told = false;
    while (server.isOpen()) {
      try {
        links.take(server.accept());
        told = false;
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException | OutOfMemoryError e) { // the latter if no thread can be created
        if (!told) {
          LOG.warn("event=link-refused", e);
          told = true;
        }
        LockSupport.parkNanos(PAUSE_AFTER_FAILURE);
      }
    }
  }

  /** Enables TCP keep-alive, to detect a dead peer host. */
  static void keepAlive(SocketChannel channel) throws IOException {
    channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
    channel.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KEEP_ALIVE_TRIES);
  }

  @Override
  public void close() {
    CloseHelper.quietClose(server);
    links.close();
  }
}
