package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.ByteStreamTransport;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsErrorMessages;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two ends of a connection, with the test as the network between them. */
final class TlsConnectionTest {
  private static final ClusterKeyFixture KEYS = new ClusterKeyFixture();
  private static final byte[] SECRET =
      "\0what nobody else is to read".getBytes(StandardCharsets.UTF_8);

  private static final class Peer {
    final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    final ByteArrayOutputStream received = new ByteArrayOutputStream();
    final ByteStreamTransport byteStreamTransport;

    Peer(Function<ByteStreamTransport.ByteSink, ByteStreamTransport> wire) {
      this.byteStreamTransport = wire.apply(bytes -> copy(bytes, sent));
    }

    static void copy(ByteBuffer from, ByteArrayOutputStream to) {
      byte[] bytes = new byte[from.remaining()];
      from.get(bytes);
      to.writeBytes(bytes);
    }

    byte[] takeSent() {
      byte[] bytes = sent.toByteArray();
      sent.reset();
      return bytes;
    }

    void receive(byte[] bytes, Random pieces) throws IOException {
      for (int at = 0; at < bytes.length; ) {
        int n = Math.min(bytes.length - at, 1 + pieces.nextInt(1 << pieces.nextInt(18)));
        byteStreamTransport.receive(ByteBuffer.wrap(bytes, at, n), plain -> copy(plain, received));
        at += n;
      }
    }
  }

  private record Connection(Peer client, Peer server, Random pieces) {
    Connection(TlsContext client, TlsContext server, long seed) {
      this(new Peer(client::connecting), new Peer(server::accepting), new Random(seed));
    }

    /**
     * Sends a message, exchanges bytes until both ends are idle, and returns what the client put on
     * the wire.
     */
    String send(byte[] message) throws IOException {
      client.byteStreamTransport.send(ByteBuffer.wrap(message));
      StringBuilder seen = new StringBuilder();
      for (int round = 0; round < 5; round++) {
        byte[] sent = client.takeSent();
        seen.append(new String(sent, StandardCharsets.ISO_8859_1));
        server.receive(sent, pieces);
        client.receive(server.takeSent(), pieces);
      }
      return seen.toString();
    }
  }

  private static Connection tlsConnection(long seed) throws IOException {
    Connection c =
        new Connection(KEYS.security(SecurityMode.TLS), KEYS.security(SecurityMode.TLS), seed);
    c.send(new byte[0]);
    return c;
  }

  @ParameterizedTest
  @CsvSource({
    "NONE,ACCEPT,true", "ACCEPT,NONE,true", "ACCEPT,ACCEPT,true", "ACCEPT,PREFER,true",
    "PREFER,ACCEPT,false", "PREFER,TLS,false", "TLS,PREFER,false", "TLS,TLS,false"
  })
  void neighbouringModesWorkTogether(SecurityMode client, SecurityMode server, boolean isReadable)
      throws IOException {
    Connection c = new Connection(KEYS.security(client), KEYS.security(server), 1);

    String seen = c.send(SECRET);
    c.server.byteStreamTransport.send(ByteBuffer.wrap(SECRET));
    c.client.receive(c.server.takeSent(), c.pieces);

    assertThat(c.server.received.toByteArray()).isEqualTo(SECRET);
    assertThat(c.client.received.toByteArray()).isEqualTo(SECRET);
    assertThat(seen.contains("nobody else")).isEqualTo(isReadable);
  }

  @Test
  void reassemblesFragmentedMessagesOfAllSizes() throws IOException {
    Connection c = tlsConnection(2);
    for (int i = 0; i < 60; i++) {
      byte[] message = new byte[c.pieces.nextInt(1 << c.pieces.nextInt(21))];
      c.pieces.nextBytes(message);
      c.server.received.reset();

      c.send(message);

      assertThat(c.server.received.toByteArray()).isEqualTo(message);
    }
  }

  @Test
  void rejectsTamperedRecords() throws IOException {
    for (int at = 0; at < SECRET.length + 22; at += 3) {
      Connection c = tlsConnection(at);
      c.client.byteStreamTransport.send(ByteBuffer.wrap(SECRET));
      c.client.byteStreamTransport.send(
          ByteBuffer.allocate(40_000)); // in case the length field has increased
      byte[] sent = c.client.takeSent();
      sent[at] ^= 4;

      assertThatThrownBy(() -> c.server.receive(sent, c.pieces)).isInstanceOf(SSLException.class);
      assertThat(c.server.received.size()).isZero();
    }
  }

  @Test
  void rejectsReplayedRecords() throws IOException {
    Connection c = tlsConnection(3);
    c.client.byteStreamTransport.send(ByteBuffer.wrap(SECRET));
    byte[] sent = c.client.takeSent();
    c.server.receive(sent, c.pieces);

    assertThatThrownBy(() -> c.server.receive(sent, c.pieces)).isInstanceOf(SSLException.class);
    assertThat(c.server.received.toByteArray()).isEqualTo(SECRET);
  }

  private static void assertRefused(TlsContext client, TlsContext server, String cause) {
    Connection c = new Connection(client, server, 4);

    assertThatThrownBy(() -> c.send(SECRET))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining(cause);
    assertThat(c.server.received.size()).isZero();
  }

  @Test
  void refusesClientsWithoutAValidKey() {
    TlsContext server = KEYS.security(SecurityMode.TLS);
    TlsCredentials foreign = new ClusterKeyFixture().client("stranger");
    List<X509Certificate> ours = List.of(KEYS.authority().tlsCredentials().certificate());
    TlsCredentials old = KEYS.issuedAt("old", Instant.now().minus(Duration.ofDays(91)));
    TlsCredentials early = KEYS.issuedAt("early", Instant.now().plus(Duration.ofDays(2)));
    TlsCredentials stolen = new TlsCredentials(foreign.privateKey(), KEYS.client("other").chain());

    assertRefused(TlsContext.NONE, server, "without a key");
    assertRefused(KEYS.security(SecurityMode.ACCEPT), server, "without a key");
    assertRefused(
        TlsContext.of(
            SecurityMode.TLS, new TlsCredentials(foreign.privateKey(), foreign.chain(), ours)),
        server,
        "client stranger belongs to another cluster");
    assertRefused(TlsContext.of(SecurityMode.TLS, old), server, "client old has expired");
    assertRefused(TlsContext.of(SecurityMode.TLS, early), server, "clock");
    assertRefused(TlsContext.of(SecurityMode.TLS, stolen), server, "signature");
  }

  @Test
  void refusedClientReceivesAnAlert() {
    TlsCredentials old = KEYS.issuedAt("old", Instant.now().minus(Duration.ofDays(91)));
    Connection c =
        new Connection(TlsContext.of(SecurityMode.TLS, old), KEYS.security(SecurityMode.TLS), 6);
    assertThatThrownBy(() -> c.send(SECRET)).isInstanceOf(SSLException.class);

    assertThatThrownBy(() -> c.client.receive(c.server.takeSent(), c.pieces))
        .isInstanceOfSatisfying(
            SSLException.class,
            e -> assertThat(TlsErrorMessages.of(e)).contains(TlsErrorMessages.KEY_REJECTED));
  }

  @Test
  void aFailedHandshakeNamesATimeoutAndItsCause() {
    SSLException failure = new SSLException("handshake failed", new IOException("Broken pipe"));

    assertThat(TlsErrorMessages.of(failure).orElseThrow())
        .contains("the peer may have timed out")
        .endsWith("handshake failed: java.io.IOException: Broken pipe");
  }

  @Test
  void sendsNoDataToAServerOfAnotherCluster() {
    assertRefused(
        KEYS.security(SecurityMode.TLS),
        new ClusterKeyFixture().security(SecurityMode.TLS),
        "belongs to another cluster");
  }

  @Test
  void aKeyCannotIssueAnother() {
    TlsCredentials client = KEYS.client("laptop");
    TlsCredentials forged =
        new CertificateAuthority(client)
            .issue(
                CertificateSubject.withNewId("boss", Set.of(Role.DIR)),
                Instant.now(),
                Duration.ofDays(1));
    List<X509Certificate> chain =
        List.of(forged.certificate(), client.certificate(), client.chain().getLast());

    assertRefused(
        TlsContext.of(SecurityMode.TLS, new TlsCredentials(forged.privateKey(), chain)),
        KEYS.security(SecurityMode.TLS),
        "node boss");
  }

  @Test
  void revocationClosesConnectionAndCoversRenewedKeys() throws IOException {
    TlsCredentials tlsCredentials = KEYS.client("laptop");
    CertificateSubject certificateSubject = tlsCredentials.subject().orElseThrow();
    TlsContext server = KEYS.security(SecurityMode.TLS);
    Connection c = new Connection(TlsContext.of(SecurityMode.TLS, tlsCredentials), server, 5);
    c.send(SECRET);

    server.revoke(certificateSubject);

    assertThatThrownBy(() -> c.server.byteStreamTransport.send(ByteBuffer.wrap(SECRET)))
        .hasMessageContaining("revoked");
    assertThat(c.server.sent.size()).isZero();
    assertThatThrownBy(() -> c.send(SECRET)).isInstanceOf(IOException.class);
    assertThat(c.server.received.toByteArray()).isEqualTo(SECRET);
    TlsCredentials renewed =
        KEYS.authority().issue(certificateSubject, Instant.now(), Duration.ofDays(1));
    assertRefused(TlsContext.of(SecurityMode.TLS, renewed), server, "client laptop was revoked");
  }
}
