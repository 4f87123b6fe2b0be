package io.troupe.sharding.link;

import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** A bounded set of accepted connections, each with its own thread. Thread-safe. */
public final class AcceptedConnectionSet implements AutoCloseable {
  /** Keeps one host without a key from taking all connections. A refused client tries again. */
  static final int MAX_HANDSHAKES_PER_HOST = 256;

  /** The greeting limit on a port that the set has to itself. */
  public static final Duration OWN_PORT_GREETING_LIMIT = Duration.ofSeconds(5);

  private static final Duration ACCEPT_FAILURE_PAUSE = Duration.ofMillis(100);

  private record Accepted(InetAddress host, CompletableFuture<Boolean> greetingTimer) {}

  private final FramedConnection.End end;
  private final TlsContext tlsContext;
  private final int maxMessageBytes;
  private final int maxConnections;
  private final Duration greetingLimit;
  private final FramedConnection.GreetingHandler handler;
  private final Map<FramedConnection, Accepted> links = new ConcurrentHashMap<>();
  private volatile @Nullable TcpAcceptor ownPort;
  private volatile boolean closed;

  public AcceptedConnectionSet(
      FramedConnection.End end,
      TlsContext tlsContext,
      int maxMessageBytes,
      int maxConnections,
      Duration greetingLimit,
      FramedConnection.GreetingHandler handler) {
    this.end = end;
    this.tlsContext = tlsContext;
    this.maxMessageBytes = maxMessageBytes;
    this.maxConnections = maxConnections;
    this.greetingLimit = greetingLimit;
    this.handler = handler;
  }

  /** Accepts connections on a free port until the set is closed, and returns that port. */
  public int listen(String host) throws IOException {
    var address = new InetSocketAddress(host, 0);
    var acceptor = new TcpAcceptor(address, "link-listener", ACCEPT_FAILURE_PAUSE, this::accept);
    ownPort = acceptor;
    acceptor.start();
    return acceptor.port();
  }

  boolean hasCapacity() {
    return !closed && links.size() < maxConnections;
  }

  /** Takes over a socket. If this fails, the caller must close the socket. */
  synchronized void accept(SocketChannel channel) throws IOException {
    InetAddress host = channel.socket().getInetAddress();
    if (!hasCapacity() || handshakesOf(host) >= MAX_HANDSHAKES_PER_HOST) {
      channel.close();
      return;
    }
    var link =
        new FramedConnection(channel, end, tlsContext, maxMessageBytes, Thread::startVirtualThread);
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    links.put(link, new Accepted(host, timer));
    boolean started = false;
    try {
      link.startReading(handler, () -> remove(link));
      var unused =
          timer
              .completeOnTimeout(true, greetingLimit.toMillis(), TimeUnit.MILLISECONDS)
              .thenAcceptAsync(
                  isDue -> {
                    if (isDue && !link.isGreeted()) {
                      link.close();
                    }
                  });
      started = true;
    } finally {
      if (!started) {
        remove(link);
        link.close();
      }
    }
  }

  private long handshakesOf(InetAddress host) {
    return links.entrySet().stream()
        .filter(e -> e.getValue().host().equals(host) && !e.getKey().isGreeted())
        .count();
  }

  /** Stops the timer too, which would retain the buffers of a link that no longer counts. */
  private void remove(FramedConnection link) {
    Accepted accepted = links.remove(link);
    if (accepted != null) {
      accepted.greetingTimer().complete(false);
    }
  }

  @Override
  public void close() {
    CloseHelper.close(ownPort);
    synchronized (this) { // waits for a link that is being started
      closed = true;
    }
    links.keySet().forEach(FramedConnection::close);
  }
}
