package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.link.DirectPeerLinkPool;
import io.troupe.sharding.link.PeerLinkCredentials;
import io.troupe.testkit.TestConditionPoller;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class EncryptedPeerLinkTest {
  private static final String HOST = "127.0.0.1";
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final ClusterKeyFixture KEYS = new ClusterKeyFixture();

  private final CompletableFuture<byte[]> received = new CompletableFuture<>();
  private final DirectPeerLinkPool pool =
      DirectPeerLinkPool.open(
          HOST,
          KEYS.security(SecurityMode.TLS),
          100,
          received::complete,
          System::nanoTime,
          (_, _) -> {});
  private final PeerLinkCredentials invitation = pool.invitation().orElseThrow();

  EncryptedPeerLinkTest() throws IOException {}

  @AfterEach
  void close() {
    pool.close();
  }

  @Test
  void deliversAMessage() throws Exception {
    TestConditionPoller.holds(
        "the link opens",
        Duration.ofSeconds(40),
        () -> {
          pool.onInvitation(SELF, HOST, invitation);
          return pool.send(SELF, false, () -> new byte[] {66});
        });

    assertThat(received.get()).containsExactly(66);
  }

  @Test
  void refusesAnUntrustedKeyDespiteTheRightSecret() {
    var subject = CertificateSubject.newUntrustedClient("laptop", ClientKeyPermissions.ALL);
    var key = KEYS.authority().issue(subject, Instant.now(), Duration.ofDays(1));

    assertThatIOException()
        .isThrownBy(() -> awaitReplyToGreeting(TlsContext.of(SecurityMode.TLS, key)));
  }

  private void awaitReplyToGreeting(TlsContext tls) throws IOException {
    var address = new InetSocketAddress(InetAddress.ofLiteral(HOST), invitation.port());
    try (SocketChannel channel = SocketChannel.open(address)) {
      ByteStreamTransport wire = tls.connecting(channel::write);
      wire.send(ByteBuffer.allocate(12).putInt(8).putLong(invitation.secret()).flip());
      ByteBuffer reply = ByteBuffer.allocate(1);
      ByteBuffer bytes = ByteBuffer.allocate(4096);
      while (reply.hasRemaining()) {
        if (channel.read(bytes.clear()) < 0) {
          throw new EOFException();
        }
        wire.receive(bytes.flip(), reply::put);
      }
    }
  }
}
