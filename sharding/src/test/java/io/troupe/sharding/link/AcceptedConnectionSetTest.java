package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AcceptedConnectionSetTest {
  private static final Duration NEVER = Duration.ofHours(1);

  private final ServerSocketChannel server;
  private final List<Link> links = new ArrayList<>();

  private static final class Link implements TcpLinkListener.AcceptedLink {
    final SocketChannel channel;
    final Consumer<TcpLinkListener.AcceptedLink> ended;
    final CountDownLatch closed = new CountDownLatch(1);
    volatile boolean isGreeted;

    Link(SocketChannel channel, Consumer<TcpLinkListener.AcceptedLink> ended) {
      this.channel = channel;
      this.ended = ended;
    }

    @Override
    public void start() {}

    @Override
    public boolean isGreeted() {
      return isGreeted;
    }

    @Override
    public void close() {
      CloseHelper.quietClose(channel);
      ended.accept(this);
      closed.countDown();
    }
  }

  AcceptedConnectionSetTest() throws IOException {
    server = ServerSocketChannel.open();
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private Link link(SocketChannel channel, Consumer<TcpLinkListener.AcceptedLink> ended) {
    links.add(new Link(channel, ended));
    return links.getLast();
  }

  private SocketChannel connect(AcceptedConnectionSet acceptedConnectionSet) throws IOException {
    SocketChannel.open(server.getLocalAddress()).close();
    SocketChannel accepted = server.accept();
    acceptedConnectionSet.accept(accepted);
    return accepted;
  }

  @Test
  void limitsTheUnfinishedHandshakesOfAHost() throws IOException {
    try (AcceptedConnectionSet acceptedConnectionSet =
        new AcceptedConnectionSet(4_096, NEVER, this::link)) {
      for (int i = 0; i < AcceptedConnectionSet.MAX_HANDSHAKES_PER_HOST; i++) {
        assertThat(connect(acceptedConnectionSet).isOpen()).isTrue();
      }
      assertThat(connect(acceptedConnectionSet).isOpen()).isFalse();

      links.getFirst().isGreeted = true;

      assertThat(connect(acceptedConnectionSet).isOpen()).isTrue();
    }
  }

  @Test
  void closesALinkThatSendsNoGreeting() throws Exception {
    try (AcceptedConnectionSet acceptedConnectionSet =
        new AcceptedConnectionSet(1, Duration.ofMillis(1), this::link)) {
      connect(acceptedConnectionSet);

      links.getFirst().closed.await();

      assertThat(acceptedConnectionSet.hasCapacity()).isTrue();
    }
  }

  @Test
  void doesNotRetainAClosedLink() throws IOException {
    try (AcceptedConnectionSet acceptedConnectionSet =
        new AcceptedConnectionSet(1, NEVER, this::link)) {
      connect(acceptedConnectionSet);
      WeakReference<Link> link = new WeakReference<>(links.getFirst());

      links.removeFirst().close();
      while (link.get() != null && !Thread.currentThread().isInterrupted()) {
        System.gc();
      }

      assertThat(link.get()).isNull();
    }
  }
}
