package io.troupe.sharding.link;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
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

/**
 * A client's connection to a {@link NodeConnectionListener} or a separate request port.
 * Thread-safe.
 */
public final class ClientRequestConnection implements AutoCloseable {
  /** The request number reserved for pings. */
  static final long PING = 0;

  /** The request number reserved for messages that a node pushes to the client. */
  static final long PUSH = -1;

  private static final int PREAMBLE_MILLIS = 5_000;
  private static final int MAX_HANDSHAKE_BYTES = 64 << 10;

  /** Generous, because TLS between two cold JVMs on a busy machine takes many seconds. */
  static final Duration HANDSHAKE_LIMIT = Duration.ofSeconds(20);

  /** How long a node may leave pings without an answer. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration OVERDUE_AFTER = Duration.ofSeconds(1);

  private final FramedConnection connection;
  private final CompletableFuture<byte[]> greeted = new CompletableFuture<>();
  private final AtomicLong numbers = new AtomicLong();
  private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();
  private volatile Consumer<byte[]> pushListener = news -> {};
  private volatile boolean closed;

  // Guarded by this.
  private int pings;
  private long pingedAt;

  /** The time of the first request since the node's last message. */
  private OptionalLong awaitingSince = OptionalLong.empty();

  private ClientRequestConnection(FramedConnection connection) {
    this.connection = connection;
  }

  /** A new link, and the node at its other end. */
  public record Opened(ClientRequestConnection link, NodeHandshakeInfo peer) {}

  /**
   * Connects to a {@link NodeConnectionListener}, and waits for the node's handshake.
   *
   * @param blocking runs tasks that may wait for the socket
   * @return empty if the process accepts no links on that port, as in release 0.2
   */
  public static Optional<Opened> open(
      InetSocketAddress to, TlsContext tlsContext, int maxMessageBytes, Executor blocking)
      throws IOException {
    return FramedConnection.connect(
        to,
        FramedConnection.End.CLIENT,
        tlsContext,
        maxMessageBytes,
        blocking,
        connection -> {
          if (!requestLink(connection)) {
            return Optional.empty();
          }
          var link = new ClientRequestConnection(connection);
          byte[] reply = link.greet(new byte[0], HANDSHAKE_LIMIT);
          return Optional.of(new Opened(link, NodeHandshakeInfo.decode(reply)));
        });
  }

  /** Exchanges the preamble, and closes the connection if the peer does not know it. */
  private static boolean requestLink(FramedConnection connection) throws IOException {
    connection.socket().setSoTimeout(PREAMBLE_MILLIS);
    long startNanos = System.nanoTime();
    if (!PortMultiplexer.requestLink(connection.socket())) {
      connection.close();
      return false;
    }
    connection.recordRoundTrip(Duration.ofNanos(System.nanoTime() - startNanos));
    return true;
  }

  /**
   * Sends a greeting to a {@link NodeConnectionListener} on a connection of its own, and returns
   * the reply.
   */
  static byte[] exchangeGreeting(
      InetSocketAddress to, TlsContext tlsContext, byte[] greeting, Executor blocking)
      throws IOException {
    return FramedConnection.connect(
        to,
        FramedConnection.End.CLIENT,
        tlsContext,
        MAX_HANDSHAKE_BYTES,
        blocking,
        connection -> {
          if (!requestLink(connection)) {
            throw new IOException(to + " accepts no links");
          }
          try (var link = new ClientRequestConnection(connection)) {
            return link.greet(greeting, HANDSHAKE_LIMIT);
          }
        });
  }

  /**
   * Connects to a separate request port, and waits for the node to echo the greeting.
   *
   * @param blocking runs tasks that may wait for the socket
   * @throws IOException also if another process listens there
   */
  public static ClientRequestConnection connect(
      InetSocketAddress to,
      TlsContext tlsContext,
      byte[] greeting,
      int maxMessageBytes,
      Executor blocking)
      throws IOException {
    return FramedConnection.connect(
        to,
        FramedConnection.End.CLIENT,
        tlsContext,
        maxMessageBytes,
        blocking,
        connection -> {
          var link = new ClientRequestConnection(connection);

          if (!Arrays.equals(link.greet(greeting, FramedConnection.CONNECT_TIMEOUT), greeting)) {
            throw new IOException("the expected node does not answer at " + to);
          }
          return link;
        });
  }

  private byte[] greet(byte[] greeting, Duration limit) throws IOException {
    connection.startReading(
        (_, reply) -> {
          greeted.complete(reply);
          return this::received;
        },
        this::onClosed);
    connection.send(LengthPrefixedFrameCodec.encode(greeting));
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
    recordActivity();
    long number = ByteBuffer.wrap(message).getLong();
    if (number == PUSH) {
      pushListener.accept(Arrays.copyOfRange(message, Long.BYTES, message.length));
      return;
    }
    CompletableFuture<byte[]> pendingReply = pending.remove(number);
    if (pendingReply != null) {
      pendingReply.complete(Arrays.copyOfRange(message, Long.BYTES, message.length));
    }
  }

  /**
   * Sets the listener for pushed messages, which runs on the reader thread. Call it before the
   * first request.
   */
  public void listen(Consumer<byte[]> listener) {
    pushListener = listener;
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
    recordRequest(System.nanoTime());
    long number = numbers.incrementAndGet();
    CompletableFuture<byte[]> reply = new CompletableFuture<>();
    pending.put(number, reply);
    var unused = reply.whenComplete((bytes, failure) -> pending.remove(number));
    if (!connection.send(LengthPrefixedFrameCodec.encode(number, (int) limit.toMillis(), request))
        || closed) {
      fail(number);
    }
    return reply;
  }

  private synchronized void recordRequest(long now) {
    if (awaitingSince.isEmpty()) {
      awaitingSince = OptionalLong.of(now);
    }
  }

  private synchronized void recordActivity() {
    pings = 0;
    awaitingSince = OptionalLong.empty();
  }

  /**
   * Whether the node has sent nothing, not even a ping reply, for a second after a request. It may
   * be isolated or hung, and confirming that takes longer than a failover.
   *
   * @param now the value of {@link System#nanoTime}
   */
  public synchronized boolean isOverdue(long now) {
    return awaitingSince.isPresent()
        && now - awaitingSince.getAsLong() > distance().extend(OVERDUE_AFTER, 1).toNanos();
  }

  /**
   * Checks that the node is alive, however long requests take. Call it about every second.
   *
   * @return false if the node has not replied for a while
   */
  public boolean ping() {
    boolean alive;
    synchronized (this) {
      long now = System.nanoTime();
      // One unanswered ping is not enough: this process may have been paused before reading the
      // reply.
      alive = pings < 2 || now - pingedAt < distance().extend(PING_TIMEOUT, 1).toNanos();
      pingedAt = pings == 0 ? now : pingedAt;
      pings++;
    }
    connection.send(LengthPrefixedFrameCodec.encode(PING, 0, new byte[0]));
    return alive;
  }

  private void fail(long number) {
    CompletableFuture<byte[]> pendingReply = pending.remove(number);
    if (pendingReply != null) {
      pendingReply.completeExceptionally(new IOException("the connection is closed"));
    }
  }

  /** The distance to the node, measured while connecting. */
  public NetworkDistance distance() {
    return connection.distance();
  }

  public boolean isClosed() {
    return closed;
  }

  private void onClosed() {
    closed = true;
    greeted.completeExceptionally(new IOException("the connection is closed"));
    pending.keySet().forEach(this::fail);
  }

  @Override
  public void close() {
    connection.close();
  }
}
