package io.troupe.sharding.link;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.TlsContext;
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
final class InboundPeerLink implements TcpLinkListener.AcceptedLink {
  private static final Logger LOG = LoggerFactory.getLogger(InboundPeerLink.class);

  /** The reply to the greeting, which is all that this end ever sends. */
  static final int GREETING_ACK = 1;

  private final SocketChannel channel;
  private final long secret;
  private final ByteStreamTransport byteStreamTransport;
  private final LengthPrefixedFrameCodec lengthPrefixedFrameCodec;
  private final Consumer<byte[]> receiver;
  private final Consumer<TcpLinkListener.AcceptedLink> onClosed;
  private final CallerRunsThread thread;
  private volatile boolean greeted;

  /**
   * Wraps an accepted connection.
   *
   * @param secret the required first message
   * @param receiver called for each message on the reader thread
   * @param onClosed called when the connection has closed
   */
  InboundPeerLink(
      SocketChannel channel,
      TlsContext tlsContext,
      long secret,
      int maxMessageBytes,
      Consumer<byte[]> receiver,
      Consumer<TcpLinkListener.AcceptedLink> onClosed) {
    this.channel = channel;
    this.secret = secret;
    this.byteStreamTransport =
        tlsContext.accepting(channel::write); // which blocks until all is written
    this.lengthPrefixedFrameCodec =
        new LengthPrefixedFrameCodec(maxMessageBytes, byteStreamTransport);
    this.receiver = receiver;
    this.onClosed = onClosed;
    this.thread = new CallerRunsThread(this::run, "link");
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
        List<byte[]> messages = lengthPrefixedFrameCodec.read(channel);
        if (!greeted && !messages.isEmpty()) {
          greet(messages.removeFirst());
        }
        if (!messages.isEmpty()) {
          thread.runInline(() -> messages.forEach(receiver));
        }
      }
    } catch (IOException e) {
      LOG.debug("event=link-over reason=\"{}\"", e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("event=link-over", e);
    } finally {
      onClosed.accept(this);
    }
  }

  private void greet(byte[] message) throws IOException {
    if (message.length != Long.BYTES || ByteBuffer.wrap(message).getLong() != secret) {
      throw new IOException("the peer sent a wrong link secret");
    }
    greeted = true;
    byteStreamTransport.send(ByteBuffer.wrap(new byte[] {GREETING_ACK}));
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
