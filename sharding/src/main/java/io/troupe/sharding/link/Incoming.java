package io.troupe.sharding.link;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Wire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving end of a link between nodes. Its reader thread also runs the work that the messages
 * trigger: the log sync and the reply.
 */
final class Incoming implements Listener.Taken {
  private static final Logger LOG = LoggerFactory.getLogger(Incoming.class);

  /** The reply to the greeting, which is all that this end ever sends. */
  static final int READS = 1;

  private final SocketChannel channel;
  private final long secret;
  private final Wire wire;
  private final Frames frames;
  private final Consumer<byte[]> receiver;
  private final Consumer<Listener.Taken> ended;
  private final CarryingThread thread;
  private volatile boolean greeted;

  /**
   * Wraps an accepted connection.
   *
   * @param secret the required first message
   * @param receiver called for each message on the reader thread
   * @param ended called when the connection has closed
   */
  Incoming(
      SocketChannel channel,
      Security security,
      long secret,
      int maxMessageBytes,
      Consumer<byte[]> receiver,
      Consumer<Listener.Taken> ended) {
    this.channel = channel;
    this.secret = secret;
    this.wire = security.accepting(channel::write); // which blocks until all is written
    this.frames = new Frames(maxMessageBytes, wire);
    this.receiver = receiver;
    this.ended = ended;
    this.thread = new CarryingThread(this::run, "link");
    this.thread.setDaemon(true);
  }

  static byte[] greeting(long secret) {
    return ByteBuffer.allocate(Long.BYTES).putLong(secret).array();
  }

  @Override
  public void start() {
    thread.start();
  }

  private void run() {
    try (channel) {
      while (true) {
        List<byte[]> messages = frames.read(channel);
        if (!greeted && !messages.isEmpty()) {
          greet(messages.removeFirst());
        }
        if (!messages.isEmpty()) {
          thread.carry(() -> messages.forEach(receiver));
        }
      }
    } catch (IOException e) {
      LOG.debug("event=link-over reason=\"{}\"", e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("event=link-over", e);
    } finally {
      ended.accept(this);
    }
  }

  private void greet(byte[] message) throws IOException {
    if (message.length != Long.BYTES || ByteBuffer.wrap(message).getLong() != secret) {
      throw new IOException("the peer sent a wrong link secret");
    }
    greeted = true;
    wire.send(ByteBuffer.wrap(new byte[] {READS}));
  }

  @Override
  public boolean isGreeted() {
    return greeted;
  }

  @Override
  public void close() {
    CloseHelper.quietClose(channel);
  }
}
