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
 * A connection that this node reads from, with a thread of its own, which carries out what the
 * messages set off: the sync of a log, and the answer.
 */
final class Incoming implements Listener.Taken {
  private static final Logger LOG = LoggerFactory.getLogger(Incoming.class);

  /** The answer to a greeting, and the only one. */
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
   * A connection that was just accepted.
   *
   * @param secret what has to come first
   * @param receiver called for each message, on this connection's thread
   * @param ended told when it is over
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
      throw new IOException("somebody who was not invited");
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
