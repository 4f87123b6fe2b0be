package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DirectPeerLinkPoolTest {
  private static final String HOST = "127.0.0.1";
  private static final int MAX = 8 << 20;
  private static final long LIMIT_SECONDS = 20;

  private final List<Node> nodes = new ArrayList<>();

  /** A node with the messages that it has received. */
  private final class Node {
    final NodeId id = new NodeId(new UUID(0, nodes.size()));
    final BlockingQueue<byte[]> arrived = new LinkedBlockingQueue<>();
    final BlockingQueue<Boolean> invited = new LinkedBlockingQueue<>();
    final DirectPeerLinkPool directPeerLinkPool;

    Node() throws IOException {
      directPeerLinkPool =
          DirectPeerLinkPool.open(
              HOST, TlsContext.NONE, MAX, arrived::add, System::nanoTime, this::ask);
      nodes.add(this);
    }

    private void ask(NodeId node, boolean reconnect) {
      directPeerLinkPool.onInvitation(
          node,
          HOST,
          nodes
              .get((int) node.uuid().getLeastSignificantBits())
              .directPeerLinkPool
              .invitation()
              .orElseThrow());
      invited.add(reconnect);
    }

    void sendFirst(Node to, byte[] message) throws InterruptedException {
      send(to, message);
      assertThat(to.take()).isEqualTo(message);
    }

    /** Retries until a link accepts the message. */
    void send(Node to, byte[] message) {
      until(() -> directPeerLinkPool.send(to.id, true, () -> message));
    }

    byte[] take() throws InterruptedException {
      return arrived.poll(LIMIT_SECONDS, TimeUnit.SECONDS);
    }
  }

  private static void until(BooleanSupplier condition) {
    TestConditionPoller.holds(
        "links follow", Duration.ofSeconds(LIMIT_SECONDS), condition::getAsBoolean);
  }

  @AfterEach
  void close() {
    nodes.forEach(n -> n.directPeerLinkPool.close());
  }

  @Test
  void deliversMessagesInOrder() throws Exception {
    Node a = new Node();
    Node b = new Node();
    a.sendFirst(b, new byte[] {1});
    for (int i = 0; i < 1_000; i++) {
      byte[] message = ByteBuffer.allocate(i % 100 == 0 ? 1 << 20 : 8).putInt(i).array();
      a.send(b, message);
      a.directPeerLinkPool.onReply(b.id);
      if (i % 10 == 9) {
        for (int j = i - 9; j <= i; j++) {
          assertThat(ByteBuffer.wrap(b.take()).getInt()).isEqualTo(j);
        }
      }
    }
  }

  @Test
  void completesPartialWriteInBackground() throws Exception {
    Node a = new Node();
    Node b = new Node();
    a.sendFirst(b, new byte[] {1});
    byte[] large = new byte[MAX - 100];
    large[large.length - 1] = 7;
    assertThat(a.directPeerLinkPool.send(b.id, true, () -> large)).isTrue();
    assertThat(b.take()).isEqualTo(large);
  }

  @Test
  void sendFailsAfterPeerCloses() throws Exception {
    Node a = new Node();
    Node b = new Node();
    a.sendFirst(b, new byte[] {1});
    b.directPeerLinkPool.close();
    until(
        () ->
            !a.directPeerLinkPool.send(
                b.id, true, () -> new byte[1])); // the close takes a moment to arrive
    assertThat(a.invited).hasSize(1);
  }

  @Test
  void rejectsWrongSecret() throws Exception {
    Node a = new Node();
    Node b = new Node();
    try (Socket stranger =
        new Socket(
            InetAddress.getLoopbackAddress(),
            b.directPeerLinkPool.invitation().orElseThrow().port())) {
      stranger.setSoTimeout((int) TimeUnit.SECONDS.toMillis(LIMIT_SECONDS));
      long wrong = b.directPeerLinkPool.invitation().orElseThrow().secret() + 1;
      stranger.getOutputStream().write(greeting(wrong));
      stranger.getOutputStream().write(LengthPrefixedFrameCodec.encode(new byte[] {66}).array());
      assertThat(readEnd(stranger)).isTrue();
    }
    a.sendFirst(b, new byte[] {1});
    assertThat(b.arrived).isEmpty();
  }

  private static byte[] greeting(long secret) {
    return ByteBuffer.allocate(12).putInt(8).putLong(secret).array();
  }

  private static DirectPeerLinkPool open(Consumer<byte[]> receiver) throws IOException {
    return DirectPeerLinkPool.open(HOST, TlsContext.NONE, MAX, receiver, () -> 0, (_, _) -> {});
  }

  @Test
  void sendsTheReleasedWireFormat() throws Exception {
    NodeId to = new NodeId(new UUID(0, 1));
    try (DirectPeerLinkPool pool = open(message -> {});
        ServerSocket older = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(pool.send(to, false, () -> new byte[0])).isFalse();
      pool.onInvitation(to, HOST, new PeerLinkCredentials(older.getLocalPort(), 7));
      try (Socket peer = older.accept()) {
        assertThat(peer.getInputStream().readNBytes(12)).isEqualTo(greeting(7));
        peer.getOutputStream().write(1);

        until(() -> pool.send(to, false, () -> new byte[] {66}));

        assertThat(peer.getInputStream().readNBytes(5)).containsExactly(0, 0, 0, 1, 66);
      }
    }
  }

  @Test
  void receivesTheReleasedWireFormatAndKeepsSlowSyncsInline() throws Exception {
    BlockingQueue<Boolean> syncsInline = new LinkedBlockingQueue<>();
    Consumer<byte[]> receiver =
        message -> {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20)); // simulates disk latency
          syncsInline.add(CallerRunsThread.tryEnqueueBlocking(() -> {}, () -> {}));
        };
    try (DirectPeerLinkPool pool = open(receiver);
        Socket older =
            new Socket(InetAddress.getLoopbackAddress(), pool.invitation().orElseThrow().port())) {
      older.getOutputStream().write(greeting(pool.invitation().orElseThrow().secret()));
      assertThat(older.getInputStream().read()).isEqualTo(1);

      for (int i = 0; i < 2; i++) {
        older.getOutputStream().write(new byte[] {0, 0, 0, 1, 66});
        assertThat(syncsInline.take()).isTrue();
      }
    }
  }

  /** Whether the peer closed the socket, gracefully or, with unread data, by a reset. */
  private static boolean readEnd(Socket socket) {
    try {
      return socket.getInputStream().read() < 0;
    } catch (java.net.SocketException e) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
