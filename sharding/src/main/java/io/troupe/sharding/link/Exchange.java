package io.troupe.sharding.link;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Wire;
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
final class Exchange implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);

  /** Both ends send something about every second. */
  private static final long SILENCE_MILLIS = TimeUnit.MINUTES.toMillis(2);

  /** Inline work that takes longer delays the following messages. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final SocketChannel channel;
  private final int maxMessageBytes;
  private final Selector readable;
  private final Frames frames;
  private final LinkWriter writer;
  private final Consumer<byte[]> receiver;
  private final Runnable ended;
  private final CarryingThread thread;

  /**
   * Until this time, work runs on thread pools instead of inline. Used only by the reader thread.
   */
  private long carriesFrom = System.nanoTime();

  /**
   * Wraps a connected channel.
   *
   * @param receiver called for each message on the reader thread; an exception closes the
   *     connection
   * @param ended called once on that thread when the connection has closed
   * @param blocking runs tasks that may wait for the socket
   */
  Exchange(
      SocketChannel channel,
      Function<Wire.Out, Wire> wire,
      int maxMessageBytes,
      String name,
      Consumer<byte[]> receiver,
      Runnable ended,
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
    this.frames = new Frames(maxMessageBytes, writer.wire());
    this.receiver = receiver;
    this.ended = ended;
    this.thread = new CarryingThread(this::run, name, false);
    this.thread.setDaemon(true);
  }

  Optional<Bearer> guest() {
    return writer.wire().guest();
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
        if (readable.select(key -> {}, SILENCE_MILLIS) == 0) {
          throw new IOException("no data received for " + SILENCE_MILLIS + " ms");
        }
        List<byte[]> messages = frames.read(channel);
        if (!messages.isEmpty()) {
          take(messages);
        }
      }
    } catch (IOException | ClosedSelectorException e) {
      LOG.debug("event=connection-over reason=\"{}\"", e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("event=connection-over", e);
    } finally {
      ended.run();
    }
  }

  /**
   * Delivers messages with inline execution, and suspends that after slow work. If one open or cold
   * read waits for the disk, others are likely to as well.
   */
  private void take(List<byte[]> messages) {
    long begun = System.nanoTime();
    if (begun - carriesFrom < 0) {
      messages.forEach(receiver);
      return;
    }
    thread.carry(() -> messages.forEach(receiver));
    long now = System.nanoTime();
    if (now - begun > SLOW_NANOS) {
      carriesFrom = now + PAUSE_NANOS;
    }
  }

  @Override
  public void close() {
    writer.close();
  }
}
