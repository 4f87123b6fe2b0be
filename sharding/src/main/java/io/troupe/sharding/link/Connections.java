package io.troupe.sharding.link;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A bounded set of accepted connections, each with its own thread. Thread-safe. */
final class Connections implements AutoCloseable {
  private final int mostAtOnce;
  private final Duration greetingLimit;
  private final Listener.Taker taker;
  private final Set<Listener.Taken> links = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  Connections(int mostAtOnce, Duration greetingLimit, Listener.Taker taker) {
    this.mostAtOnce = mostAtOnce;
    this.greetingLimit = greetingLimit;
    this.taker = taker;
  }

  boolean hasRoom() {
    return !closed && links.size() < mostAtOnce;
  }

  void take(SocketChannel channel) throws IOException {
    if (!hasRoom()) {
      channel.close();
      return;
    }
    Listener.Taken link = end(channel);
    links.add(link);
    boolean started = false;
    try {
      link.start();
      CompletableFuture.delayedExecutor(greetingLimit.toMillis(), TimeUnit.MILLISECONDS)
          .execute(link::closeUnlessGreeted);
      started = !closed;
    } finally {
      if (!started) {
        links.remove(link);
        link.close();
      }
    }
  }

  /** Where none can be made, for want of file descriptors, the channel does not keep one either. */
  private Listener.Taken end(SocketChannel channel) throws IOException {
    boolean made = false;
    try {
      Listener.keepAlive(channel);
      Listener.Taken link = taker.take(channel, links::remove);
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
    links.forEach(Listener.Taken::close);
  }
}
