package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Takes connections of clients and answers their requests, in whichever order that comes. What goes
 * through the cluster's connections wakes a dozen threads on its way; here one at each end is
 * woken. Thread-safe.
 */
public final class RequestServer implements AutoCloseable {
  /** Each has a thread. Others go by the cluster's connections; guests wait. */
  private static final int MAX_CLIENTS = 2_048;

  /** Carries requests out. */
  public interface Handler {
    /**
     * Takes a request, on the thread that has read it.
     *
     * @param limit for how long the client waits
     * @param answer to be called once, or never, from any thread
     */
    void handle(byte[] request, Duration limit, Consumer<byte[]> answer);

    /**
     * Who takes the requests of a guest's connection instead; none are taken unless this says so.
     *
     * @param tell sends what the guest has not asked for
     */
    default Optional<Handler> ofGuest(Bearer guest, Consumer<byte[]> tell) {
      return Optional.empty();
    }
  }

  private final Listener listener;
  private final ExecutorService blocking;
  private final int port;

  private RequestServer(Listener listener, ExecutorService blocking) throws IOException {
    this.listener = listener;
    this.blocking = blocking;
    this.port = listener.port();
  }

  /**
   * Takes clients from now on.
   *
   * @param host address to listen on
   * @param self whom they have to mean
   */
  public static RequestServer open(
      String host, Security security, NodeId self, int maxMessageBytes, Handler handler)
      throws IOException {
    ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();
    return new RequestServer(
        Listener.open(
            host,
            MAX_CLIENTS,
            (channel, ended) ->
                new Client(
                    channel, security, greeting(self), maxMessageBytes, handler, ended, blocking)),
        blocking);
  }

  /** What a client says first: another node may have got the port meanwhile. */
  static byte[] greeting(NodeId node) {
    return ByteBuffer.allocate(2 * Long.BYTES)
        .putLong(node.uuid().getMostSignificantBits())
        .putLong(node.uuid().getLeastSignificantBits())
        .array();
  }

  public int port() {
    return port;
  }

  @Override
  public void close() {
    listener.close();
    blocking.shutdown();
  }

  /** One of them. */
  private static final class Client implements Listener.Taken {
    private final Exchange exchange;
    private final byte[] greeting;
    private volatile Handler handler;
    private volatile boolean greeted;

    Client(
        SocketChannel channel,
        Security security,
        byte[] greeting,
        int maxMessageBytes,
        Handler handler,
        Consumer<Listener.Taken> ended,
        ExecutorService blocking)
        throws IOException {
      this.greeting = greeting;
      this.handler = handler;
      this.exchange =
          new Exchange(
              channel,
              security::acceptingGuests,
              maxMessageBytes,
              "requests",
              this::received,
              () -> ended.accept(this),
              blocking);
    }

    @Override
    public void start() {
      exchange.start();
    }

    private void received(byte[] message) {
      if (greeted) {
        ByteBuffer request = ByteBuffer.wrap(message);
        long number = request.getLong();
        Duration limit = Duration.ofMillis(request.getInt());
        if (number == RequestLink.PING) {
          exchange.send(Frames.of(number, new byte[0]));
          return;
        }
        handler.handle(
            Arrays.copyOfRange(message, request.position(), message.length),
            limit,
            answer -> exchange.send(Frames.of(number, answer)));
      } else if (Arrays.equals(message, greeting) && findHandler()) {
        greeted = true;
        exchange.send(Frames.of(greeting));
      } else {
        exchange.close();
      }
    }

    private boolean findHandler() {
      Optional<Bearer> guest = exchange.guest();
      Optional<Handler> found =
          guest.isEmpty()
              ? Optional.of(handler)
              : handler.ofGuest(
                  guest.get(), news -> exchange.send(Frames.of(RequestLink.UNASKED, news)));
      found.ifPresent(h -> handler = h);
      return found.isPresent();
    }

    @Override
    public void closeUnlessGreeted() {
      if (!greeted) {
        close();
      }
    }

    @Override
    public void close() {
      exchange.close();
    }
  }
}
