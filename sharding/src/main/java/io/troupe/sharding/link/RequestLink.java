package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.agrona.CloseHelper;

/** A client's connection to a {@link NodePort} or a {@link RequestServer}. Thread-safe. */
public final class RequestLink implements AutoCloseable {
  /** The request number reserved for pings. */
  static final long PING = 0;

  /** The request number reserved for messages that a node pushes to the client. */
  static final long UNASKED = -1;

  private static final int CONNECT_MILLIS = 2_000;
  private static final int PREAMBLE_MILLIS = 5_000;

  /** Generous, because TLS between two cold JVMs on a busy machine takes many seconds. */
  static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(20);

  /** How long a node may leave pings without an answer. */
  private static final long SILENCE = TimeUnit.SECONDS.toNanos(3);

  private static final long OVERDUE = TimeUnit.SECONDS.toNanos(1);

  private final Exchange exchange;
  private final CompletableFuture<byte[]> greeted = new CompletableFuture<>();
  private final AtomicLong numbers = new AtomicLong();
  private final Map<Long, CompletableFuture<byte[]>> unanswered = new ConcurrentHashMap<>();
  private volatile Consumer<byte[]> unasked = news -> {};
  private volatile boolean over;

  // Guarded by this.
  private int pings;
  private long pingedAt;

  /** The time of the first request since the node's last message. */
  private OptionalLong owesSince = OptionalLong.empty();

  private RequestLink(
      SocketChannel channel, Security security, int maxMessageBytes, Executor blocking)
      throws IOException {
    Listener.keepAlive(channel);
    this.exchange =
        new Exchange(
            channel,
            security::connecting,
            maxMessageBytes,
            "answers",
            this::received,
            this::ended,
            blocking);
  }

  /** A new link, and the node at its other end. */
  public record Opened(RequestLink link, Introduction peer) {}

  /**
   * Connects to a {@link NodePort}, and waits for the node's handshake.
   *
   * @param blocking runs tasks that may wait for the socket
   * @return empty if the process accepts no links on that port, as in release 0.2
   */
  public static Optional<Opened> open(
      InetSocketAddress to, Security security, int maxMessageBytes, Executor blocking)
      throws IOException {
    SocketChannel channel = SocketChannel.open();
    AutoCloseable owner = channel;
    try {
      channel.socket().connect(to, CONNECT_MILLIS);
      channel.socket().setSoTimeout(PREAMBLE_MILLIS);
      if (!SharedPort.requestLink(channel.socket())) {
        channel.close();
        return Optional.empty();
      }
      RequestLink link = new RequestLink(channel, security, maxMessageBytes, blocking);
      owner = link;
      return Optional.of(
          new Opened(link, Introduction.decode(link.greet(new byte[0], HANDSHAKE_LIMIT))));
    } catch (IOException | RuntimeException e) {
      CloseHelper.quietClose(owner);
      throw e;
    }
  }

  /**
   * Connects to a {@link RequestServer}, and waits for the node's reply.
   *
   * @param blocking runs tasks that may wait for the socket
   * @throws IOException also if another process listens there
   */
  public static RequestLink connect(
      InetSocketAddress to, Security security, NodeId node, int maxMessageBytes, Executor blocking)
      throws IOException {
    SocketChannel channel = SocketChannel.open();
    AutoCloseable owner = channel;
    try {
      channel.socket().connect(to, CONNECT_MILLIS);
      RequestLink link = new RequestLink(channel, security, maxMessageBytes, blocking);
      owner = link;
      byte[] greeting = RequestServer.greeting(node);
      if (!Arrays.equals(link.greet(greeting, Duration.ofMillis(CONNECT_MILLIS)), greeting)) {
        throw new IOException("node " + node + " does not answer at " + to);
      }
      return link;
    } catch (IOException | RuntimeException e) {
      CloseHelper.quietClose(owner);
      throw e;
    }
  }

  private byte[] greet(byte[] greeting, Duration limit) throws IOException {
    exchange.start();
    exchange.send(Frames.of(greeting));
    try {
      return greeted.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("it does not answer, or refuses this client's key", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private void received(byte[] message) {
    heard();
    if (!greeted.isDone()) {
      greeted.complete(message);
      return;
    }
    long number = ByteBuffer.wrap(message).getLong();
    if (number == UNASKED) {
      unasked.accept(Arrays.copyOfRange(message, Long.BYTES, message.length));
      return;
    }
    CompletableFuture<byte[]> asked = unanswered.remove(number);
    if (asked != null) {
      asked.complete(Arrays.copyOfRange(message, Long.BYTES, message.length));
    }
  }

  /**
   * Sets the listener for pushed messages, which runs on the reader thread. Call it before the
   * first request.
   */
  public void listen(Consumer<byte[]> listener) {
    unasked = listener;
  }

  /**
   * Sends a request.
   *
   * @param limit passed to the node, which may abandon the request after it
   * @return the reply, completed on the reader thread, so dependent stages must not block. It fails
   *     immediately if the connection closes, but never times out; the caller completes it to stop
   *     waiting
   */
  public CompletableFuture<byte[]> ask(byte[] request, Duration limit) {
    asked(System.nanoTime());
    long number = numbers.incrementAndGet();
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    unanswered.put(number, answer);
    var unused = answer.whenComplete((bytes, failure) -> unanswered.remove(number));
    if (!exchange.send(Frames.of(number, (int) limit.toMillis(), request)) || over) {
      fail(number);
    }
    return answer;
  }

  private synchronized void asked(long now) {
    if (owesSince.isEmpty()) {
      owesSince = OptionalLong.of(now);
    }
  }

  private synchronized void heard() {
    pings = 0;
    owesSince = OptionalLong.empty();
  }

  /**
   * Whether the node has sent nothing, not even a ping reply, for a second after a request. It may
   * be isolated or hung, and confirming that takes longer than a failover.
   *
   * @param now the value of {@link System#nanoTime}
   */
  public synchronized boolean isOverdue(long now) {
    return owesSince.isPresent() && now - owesSince.getAsLong() > OVERDUE;
  }

  /**
   * Checks that the node is alive, however long requests take. Call it about every second.
   *
   * @return false if the node has not replied for a while
   */
  public boolean ping() {
    boolean there;
    synchronized (this) {
      long now = System.nanoTime();
      // One unanswered ping is not enough: this process may have been paused before reading the
      // reply.
      there = pings < 2 || now - pingedAt < SILENCE;
      pingedAt = pings == 0 ? now : pingedAt;
      pings++;
    }
    exchange.send(Frames.of(PING, 0, new byte[0]));
    return there;
  }

  private void fail(long number) {
    CompletableFuture<byte[]> asked = unanswered.remove(number);
    if (asked != null) {
      asked.completeExceptionally(new IOException("the connection is closed"));
    }
  }

  public boolean isOver() {
    return over;
  }

  private void ended() {
    over = true;
    greeted.completeExceptionally(new IOException("the connection is closed"));
    unanswered.keySet().forEach(this::fail);
  }

  @Override
  public void close() {
    exchange.close();
  }
}
