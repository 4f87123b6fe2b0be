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
final class TcpLinkListener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpLinkListener.class);

  /** The local end of an accepted connection. */
  interface AcceptedLink extends AutoCloseable {
    void start();

    /** Whether the peer has completed the handshake and sent a valid first message. */
    boolean isGreeted();

    @Override
    void close();
  }

  /** Creates the local end of each accepted connection. */
  interface LinkFactory {
    /**
     * Creates a link that is not started yet.
     *
     * @param onClosed must be called when the link has closed
     */
    AcceptedLink create(SocketChannel channel, Consumer<AcceptedLink> onClosed) throws IOException;
  }

  private static final long GREETING_SECONDS = 5;
  private static final int KEEP_ALIVE_SECONDS = 15;
  private static final int KEEP_ALIVE_TRIES = 3;

  /** The pause after a failed accept, as when file descriptors run out. */
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(100);

  private final ServerSocketChannel server;
  private final AcceptedConnectionSet links;

  private TcpLinkListener(ServerSocketChannel server, int maxConnections, LinkFactory linkFactory) {
    this.server = server;
    this.links =
        new AcceptedConnectionSet(
            maxConnections, Duration.ofSeconds(GREETING_SECONDS), linkFactory);
  }

  static TcpLinkListener open(String host, int maxConnections, LinkFactory linkFactory)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, 0);
    if (address.isUnresolved()) {
      throw new IOException(host + " cannot be resolved");
    }
    ServerSocketChannel server = ServerSocketChannel.open();
    try {
      server.bind(address);
      TcpLinkListener listener = new TcpLinkListener(server, maxConnections, linkFactory);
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
  boolean hasCapacity() {
    return links.hasCapacity();
  }

  private void run() {
    boolean logged = false;
    while (server.isOpen()) {
      try {
        links.accept(server.accept());
        logged = false;
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException | OutOfMemoryError e) { // the latter if no thread can be created
        if (!logged) {
          LOG.warn("event=link-refused", e);
          logged = true;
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
