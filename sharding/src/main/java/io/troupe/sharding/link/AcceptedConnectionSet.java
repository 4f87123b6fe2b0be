package io.troupe.sharding.link;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A bounded set of accepted connections, each with its own thread. Thread-safe. */
final class AcceptedConnectionSet implements AutoCloseable {
  /** Keeps one host without a key from taking all connections. A refused client tries again. */
  static final int MAX_HANDSHAKES_PER_HOST = 256;

  private record Accepted(InetAddress host, CompletableFuture<Boolean> greetingTimer) {}

  private final int maxConnections;
  private final Duration greetingLimit;
  private final TcpLinkListener.LinkFactory linkFactory;
  private final Map<TcpLinkListener.AcceptedLink, Accepted> links = new ConcurrentHashMap<>();
  private volatile boolean closed;

  AcceptedConnectionSet(
      int maxConnections, Duration greetingLimit, TcpLinkListener.LinkFactory linkFactory) {
    this.maxConnections = maxConnections;
    this.greetingLimit = greetingLimit;
    this.linkFactory = linkFactory;
  }

  boolean hasCapacity() {
    return !closed && links.size() < maxConnections;
  }

  synchronized void accept(SocketChannel channel) throws IOException {
    InetAddress host = channel.socket().getInetAddress();
    if (!hasCapacity() || handshakesOf(host) >= MAX_HANDSHAKES_PER_HOST) {
      channel.close();
      return;
    }
    TcpLinkListener.AcceptedLink link = createLink(channel);
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    links.put(link, new Accepted(host, timer));
    boolean started = false;
    try {
      link.start();
      var unused =
          timer
              .completeOnTimeout(true, greetingLimit.toMillis(), TimeUnit.MILLISECONDS)
              .thenAcceptAsync(
                  isDue -> {
                    if (isDue && !link.isGreeted()) {
                      link.close();
                    }
                  });
      started = !closed;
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
  private void remove(TcpLinkListener.AcceptedLink link) {
    Accepted accepted = links.remove(link);
    if (accepted != null) {
      accepted.greetingTimer().complete(false);
    }
  }

  /**
   * Creates the link. If that fails, for example for lack of file descriptors, the channel is
   * closed so that it does not leak.
   */
  private TcpLinkListener.AcceptedLink createLink(SocketChannel channel) throws IOException {
    boolean made = false;
    try {
      TcpLinkListener.keepAlive(channel);
      TcpLinkListener.AcceptedLink link = linkFactory.create(channel, this::remove);
      made = true;
      return link;
    } finally {
      if (!made) {
        channel.close();
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    links.keySet().forEach(TcpLinkListener.AcceptedLink::close);
  }
}
