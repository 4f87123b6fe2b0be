package io.troupe.sharding.link;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.CertificateSubject;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a bidirectional connection. Its reader thread also runs the work that the messages
 * trigger.
 */
final class DuplexConnection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DuplexConnection.class);

  /** Both ends send something about every second. */
  private static final long IDLE_TIMEOUT_MILLIS = TimeUnit.MINUTES.toMillis(2);

  /** Inline work that takes longer delays the following messages. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long INLINE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final SocketChannel channel;
  private final int maxMessageBytes;
  private final Selector readable;
  private final LengthPrefixedFrameCodec lengthPrefixedFrameCodec;
  private final LinkWriter writer;
  private final Consumer<byte[]> receiver;
  private final Runnable onClosed;
  private final CallerRunsThread thread;

  /**
   * Until this time, work runs on thread pools instead of inline. Used only by the reader thread.
   */
  private long inlineResumesAt = System.nanoTime();

  /**
   * Wraps a connected channel.
   *
   * @param receiver called for each message on the reader thread; an exception closes the
   *     connection
   * @param onClosed called once on that thread when the connection has closed
   * @param blocking runs tasks that may wait for the socket
   */
  DuplexConnection(
      SocketChannel channel,
      Function<ByteStreamTransport.ByteSink, ByteStreamTransport> wire,
      int maxMessageBytes,
      String name,
      Consumer<byte[]> receiver,
      Runnable onClosed,
      Executor blocking)
      throws IOException {
    channel.configureBlocking(false);
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    this.channel = channel;
    this.readable = Selector.open();
    channel.register(readable, SelectionKey.OP_READ);
    this.maxMessageBytes = maxMessageBytes;
    // Close the selector too: a closed channel keeps its descriptor while registered, and does not
    // wake the reader.
    this.writer = new LinkWriter(channel, wire, blocking, () -> CloseHelper.quietClose(readable));
    this.lengthPrefixedFrameCodec = new LengthPrefixedFrameCodec(maxMessageBytes, writer.wire());
    this.receiver = receiver;
    this.onClosed = onClosed;
    this.thread = new CallerRunsThread(this::run, name, false);
    this.thread.setDaemon(true);
  }

  Optional<CertificateSubject> untrustedClient() {
    return writer.wire().untrustedClient();
  }

  void start() {
    thread.start();
  }

  /**
   * See {@link LinkWriter#send}. An oversized frame is not sent, because the peer would close the
   * connection.
   */
  boolean send(ByteBuffer frame) {
    if (frame.remaining() - Integer.BYTES > maxMessageBytes) {
      LOG.error("event=message-too-long bytes={} limit={}", frame.remaining(), maxMessageBytes);
      return false;
    }
    return writer.send(frame);
  }

  private void run() {
    try (readable;
        channel) {
      while (channel.isOpen()) {
        if (readable.select(key -> {}, IDLE_TIMEOUT_MILLIS) == 0) {
          throw new IOException("no data received for " + IDLE_TIMEOUT_MILLIS + " ms");
        }
        List<byte[]> messages = lengthPrefixedFrameCodec.read(channel);
        if (!messages.isEmpty()) {
          dispatch(messages);
        }
      }
    } catch (IOException | ClosedSelectorException e) {
      LOG.debug("event=connection-over reason=\"{}\"", e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("event=connection-over", e);
    } finally {
      onClosed.run();
    }
  }

  /**
   * Delivers messages with inline execution, and suspends that after slow work. If one open or cold
   * read waits for the disk, others are likely to as well.
   */
  private void dispatch(List<byte[]> messages) {
    long begun = System.nanoTime();
    if (begun - inlineResumesAt < 0) {
      messages.forEach(receiver);
      return;
    }
    thread.runInline(() -> messages.forEach(receiver));
    long now = System.nanoTime();
    if (now - begun > SLOW_NANOS) {
      inlineResumesAt = now + INLINE_PAUSE_NANOS;
    }
  }

  @Override
  public void close() {
    writer.close();
  }
}
