package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.security.TlsContext;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AcceptedConnectionSetTest {
  private static final Duration NEVER = Duration.ofHours(1);

  private final ServerSocketChannel server;
  private final List<SocketChannel> clients = new ArrayList<>();
  private final BlockingQueue<FramedConnection> served = new LinkedBlockingQueue<>();

  AcceptedConnectionSetTest() throws IOException {
    server = ServerSocketChannel.open();
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterEach
  void stop() throws IOException {
    CloseHelper.closeAll(clients);
    server.close();
  }

  private AcceptedConnectionSet newSet(int maxConnections, Duration greetingLimit) {
    return new AcceptedConnectionSet(
        FramedConnection.End.SERVER,
        TlsContext.NONE,
        100,
        maxConnections,
        greetingLimit,
        (connection, greeting) -> message -> served.add(connection));
  }

  /** Sends an empty greeting and an empty message, and returns the end that received them. */
  private FramedConnection greet() throws IOException, InterruptedException {
    clients.getFirst().write(ByteBuffer.allocate(2 * Integer.BYTES));
    return served.take();
  }

  private SocketChannel connect(AcceptedConnectionSet links) throws IOException {
    clients.add(SocketChannel.open(server.getLocalAddress()));
    SocketChannel accepted = server.accept();
    links.accept(accepted);
    return accepted;
  }

  @Test
  void limitsTheUnfinishedHandshakesOfAHost() throws Exception {
    try (AcceptedConnectionSet links = newSet(4_096, NEVER)) {
      for (int i = 0; i < AcceptedConnectionSet.MAX_HANDSHAKES_PER_HOST; i++) {
        assertThat(connect(links).isOpen()).isTrue();
      }
      assertThat(connect(links).isOpen()).isFalse();

      assertThat(greet().isGreeted()).isTrue();

      assertThat(connect(links).isOpen()).isTrue();
    }
  }

  @Test
  void closesALinkThatSendsNoGreeting() throws Exception {
    try (AcceptedConnectionSet links = newSet(1, Duration.ofMillis(1))) {
      connect(links);

      assertThat(clients.getFirst().read(ByteBuffer.allocate(1))).isEqualTo(-1);
      TestConditionPoller.holds("its place is free", Duration.ofSeconds(20), links::hasCapacity);
    }
  }

  @Test
  void doesNotRetainAClosedLink() throws Exception {
    try (AcceptedConnectionSet links = newSet(1, NEVER)) {
      connect(links);
      WeakReference<FramedConnection> link = new WeakReference<>(greet());

      clients.getFirst().close();
      while (link.get() != null && !Thread.currentThread().isInterrupted()) {
        System.gc();
      }

      assertThat(link.get()).isNull();
    }
  }
}
