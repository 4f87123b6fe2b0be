package io.troupe.sharding.link;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a TCP connection that carries length-prefixed messages, with or without TLS. The first
 * message is a greeting. Senders write to the socket themselves, and the reader thread also runs
 * the work that the messages trigger. Thread-safe.
 */
public final class FramedConnection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FramedConnection.class);

  /** Which end of which kind of link this is. */
  public enum End {
    /** Sends requests to a node, and reads the replies. */
    CLIENT,
    /** Serves a client, which may be untrusted. */
    SERVER,
    /** Sends log messages to another node. It has no reader thread. */
    PEER_SENDER,
    /**
     * Receives log messages from a trusted node. It sends nothing after the handshake, so its
     * socket can block, which saves a system call per read. It has no idle timeout, and its thread
     * also runs log syncs, however long they take.
     */
    PEER_RECEIVER
  }

  /** Handles the first message, on the reader thread. */
  public interface GreetingHandler {
    /** Returns the receiver of all later messages. An exception of either closes the connection. */
    Consumer<byte[]> onGreeting(FramedConnection connection, byte[] greeting) throws IOException;
  }

  /** The first exchange on an outgoing connection, whose socket still blocks. */
  interface Handshake<T> {
    T perform(FramedConnection connection) throws IOException;
  }

  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  /** A peer receiver's reply to the greeting: one byte without a length prefix. */
  private static final byte GREETING_ACK = 1;

  private static final int HANDSHAKE_BYTES = 4096;

  /** A client and its node both send something about every second. */
  private static final long IDLE_TIMEOUT_MILLIS = TimeUnit.MINUTES.toMillis(2);

  /** Inline work that takes longer delays the following messages. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** A client that waits for one cold read after another sends the next within this time. */
  private static final long REPEAT_WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long INLINE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final SocketChannel channel;
  private final End end;
  private final int maxMessageBytes;
  private final ConnectionWriter writer;
  private volatile @Nullable Selector readable;
  private volatile boolean greeted;
  private volatile NetworkDistance distance = NetworkDistance.LOCAL;

  /**
   * Until this time, work runs on thread pools instead of inline. Used only by the reader thread.
   */
  private long inlineResumesAt = System.nanoTime();

  /** Until this time, more slow work suspends inline execution. Used only by the reader thread. */
  private long repeatWindowEndsAt = System.nanoTime();

  /**
   * Wraps a connected channel.
   *
   * @param blocking runs tasks that may wait for the socket
   */
  FramedConnection(
      SocketChannel channel, End end, TlsContext tls, int maxMessageBytes, Executor blocking) {
    this.channel = channel;
    this.end = end;
    this.maxMessageBytes = maxMessageBytes;
    Function<ByteStreamTransport.ByteSink, ByteStreamTransport> wire =
        switch (end) {
          case CLIENT, PEER_SENDER -> tls::connecting;
          case SERVER -> tls::acceptingUntrusted;
          case PEER_RECEIVER -> tls::accepting;
        };
    // Close the selector too: a closed channel keeps its descriptor while registered, and does not
    // wake the reader.
    this.writer =
        new ConnectionWriter(channel, wire, blocking, () -> CloseHelper.quietClose(readable));
  }

  /** Connects and returns the result of the handshake. A failure leaves nothing open. */
  static <T> T connect(
      InetSocketAddress to,
      End end,
      TlsContext tls,
      int maxMessageBytes,
      Executor blocking,
      Handshake<T> handshake)
      throws IOException {
    SocketChannel channel = SocketChannel.open();
    AutoCloseable owner = channel;
    try {
      long startNanos = System.nanoTime();
      channel.socket().connect(to, (int) CONNECT_TIMEOUT.toMillis());
      Duration roundTrip = Duration.ofNanos(System.nanoTime() - startNanos);
      TcpAcceptor.setSocketOptions(channel);
      var connection = new FramedConnection(channel, end, tls, maxMessageBytes, blocking);
      owner = connection;
      connection.distance = new NetworkDistance(roundTrip);
      return handshake.perform(connection);
    } catch (IOException | RuntimeException e) {
      CloseHelper.quietClose(owner);
      throw e;
    }
  }

  /** The distance to the peer of an outgoing connection, measured by its handshake. */
  NetworkDistance distance() {
    return distance;
  }

  /**
   * Records a further round trip of the handshake. The shortest counts, since any may include a
   * lost packet or a pause.
   */
  void recordRoundTrip(Duration roundTrip) {
    if (roundTrip.compareTo(distance.roundTrip()) < 0) {
      distance = new NetworkDistance(roundTrip);
    }
  }

  /** For the bytes that precede TLS. */
  Socket socket() {
    return channel.socket();
  }

  /**
   * Starts a peer sender. It waits for {@link #acknowledgeGreeting}, since the kernel accepts
   * connections even if the process hangs.
   */
  FramedConnection startSending(byte[] greeting) throws IOException {
    socket().setSoTimeout((int) CONNECT_TIMEOUT.toMillis());
    long startNanos = System.nanoTime();
    writer.wire().send(LengthPrefixedFrameCodec.encode(greeting));
    byte[] received = new byte[HANDSHAKE_BYTES];
    ByteArrayOutputStream reply = new ByteArrayOutputStream();
    for (int n; reply.size() == 0 && (n = socket().getInputStream().read(received)) >= 0; ) {
      writer.wire().receive(ByteBuffer.wrap(received, 0, n), plain -> reply.write(plain.get()));
    }
    if (reply.size() == 0 || reply.toByteArray()[0] != GREETING_ACK) {
      throw new IOException("the peer did not acknowledge the handshake");
    }
    recordRoundTrip(Duration.ofNanos(System.nanoTime() - startNanos));
    channel.configureBlocking(false);
    return this;
  }

  void acknowledgeGreeting() throws IOException {
    writer.wire().send(ByteBuffer.wrap(new byte[] {GREETING_ACK}));
  }

  /**
   * Starts the reader thread. If that fails, the caller must close the connection.
   *
   * @param onClosed called once on that thread when the connection has closed
   */
  void startReading(GreetingHandler handler, Runnable onClosed) throws IOException {
    boolean blocks = end == End.PEER_RECEIVER;
    channel.configureBlocking(blocks);
    if (!blocks) {
      readable = Selector.open();
      channel.register(readable, SelectionKey.OP_READ);
    }
    String name = blocks ? "link" : end == End.SERVER ? "requests" : "answers";
    Thread thread = new CallerRunsThread(() -> run(handler, onClosed), name, blocks);
    thread.setDaemon(true);
    thread.start();
  }

  /** Whether the peer has completed the TLS handshake and sent a valid first message. */
  boolean isGreeted() {
    return greeted;
  }

  public Optional<CertificateSubject> untrustedClient() {
    return writer.wire().untrustedClient();
  }

  /**
   * See {@link ConnectionWriter#send}. An oversized frame is not sent, because the peer would close
   * the connection.
   */
  boolean send(ByteBuffer frame) {
    if (frame.remaining() - Integer.BYTES > maxMessageBytes) {
      LOG.error("event=message-too-long bytes={} limit={}", frame.remaining(), maxMessageBytes);
      return false;
    }
    // A log message must leave before its sender syncs, and a greeting before it waits.
    return writer.send(frame, greeted && (end == End.CLIENT || end == End.SERVER));
  }

  private void run(GreetingHandler handler, Runnable onClosed) {
    String event = end == End.PEER_RECEIVER ? "link-over" : "connection-over";
    try {
      readUntilClosed(handler);
    } catch (IOException | ClosedSelectorException e) {
      LOG.debug("event={} reason=\"{}\"", event, e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("event={}", event, e);
    } finally {
      close();
      onClosed.run();
    }
  }

  private void readUntilClosed(GreetingHandler handler) throws IOException {
    var codec = new LengthPrefixedFrameCodec(maxMessageBytes, writer.wire());
    Selector selector = readable;
    Consumer<byte[]> receiver = null;
    while (channel.isOpen()) {
      if (selector != null && selector.select(key -> {}, IDLE_TIMEOUT_MILLIS) == 0) {
        throw new IOException("no data received for " + IDLE_TIMEOUT_MILLIS + " ms");
      }
      List<byte[]> messages = codec.read(channel);
      if (!messages.isEmpty()) {
        if (receiver == null) {
          receiver = handler.onGreeting(this, messages.removeFirst());
          greeted = true;
        }
        dispatch(messages, receiver);
      }
    }
  }

  /**
   * Delivers messages with inline execution, and suspends that if slow work repeats soon. If those
   * opens or cold reads have waited for the disk, others are likely to as well. A single delay is
   * more often a garbage collection or a busy processor.
   */
  private void dispatch(List<byte[]> messages, Consumer<byte[]> receiver) {
    long startNanos = System.nanoTime();
    if (startNanos - inlineResumesAt < 0) {
      messages.forEach(receiver);
      return;
    }
    Runnable deliver = () -> CallerRunsThread.runInlineIfPossible(() -> messages.forEach(receiver));
    if (end == End.SERVER && messages.size() > 1) {
      SendBatch.runFor(writer, deliver);
    } else {
      deliver.run();
    }
    long now = System.nanoTime();
    if (now - startNanos > SLOW_NANOS && end != End.PEER_RECEIVER) {
      if (startNanos - repeatWindowEndsAt < 0) {
        inlineResumesAt = now + INLINE_PAUSE_NANOS;
      }
      repeatWindowEndsAt = now + REPEAT_WINDOW_NANOS;
    }
  }

  @Override
  public void close() {
    writer.close();
  }
}
