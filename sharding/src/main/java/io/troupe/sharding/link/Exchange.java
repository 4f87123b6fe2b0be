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
 * One end of a connection by which both sides send. A thread of its own reads, and carries out what
 * the messages set off.
 */
final class Exchange implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);

  /** Both ends say something each second or so. */
  private static final long SILENCE_MILLIS = TimeUnit.MINUTES.toMillis(2);

  /** An errand that takes longer holds up what comes behind it. */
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

  /** Until then pools carry out what comes. For the thread alone. */
  private long carriesFrom = System.nanoTime();

  /**
   * Of a connection that is there.
   *
   * @param receiver called for each message, on this connection's thread; an exception ends it
   * @param ended told once, by that thread, when it is over
   * @param blocking for what may wait for the socket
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
    // A channel that is closed stays with the system while a selector has it, and wakes nobody.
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

  /** See {@link LinkWriter#send}. What is too long is not sent: the other side would hang up. */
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
          throw new IOException("nothing came for " + SILENCE_MILLIS + " ms");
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

  /** A file that is opened or a cold read may wait for the disk: then it is not the only one. */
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
