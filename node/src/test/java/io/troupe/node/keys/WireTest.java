package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Wire;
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
final class WireTest {
  private static final TestKeys KEYS = new TestKeys();
  private static final byte[] SECRET =
      "\0what nobody else is to read".getBytes(StandardCharsets.UTF_8);

  private static final class End {
    final ByteArrayOutputStream said = new ByteArrayOutputStream();
    final ByteArrayOutputStream got = new ByteArrayOutputStream();
    final Wire wire;

    End(Function<Wire.Out, Wire> wire) {
      this.wire = wire.apply(bytes -> copy(bytes, said));
    }

    static void copy(ByteBuffer from, ByteArrayOutputStream to) {
      byte[] bytes = new byte[from.remaining()];
      from.get(bytes);
      to.writeBytes(bytes);
    }

    byte[] takeSaid() {
      byte[] bytes = said.toByteArray();
      said.reset();
      return bytes;
    }

    void hear(byte[] bytes, Random pieces) throws IOException {
      for (int at = 0; at < bytes.length; ) {
        int n = Math.min(bytes.length - at, 1 + pieces.nextInt(1 << pieces.nextInt(18)));
        wire.receive(ByteBuffer.wrap(bytes, at, n), plain -> copy(plain, got));
        at += n;
      }
    }
  }

  private record Connection(End client, End server, Random pieces) {
    Connection(Security client, Security server, long seed) {
      this(new End(client::connecting), new End(server::accepting), new Random(seed));
    }

    /**
     * Sends a message, exchanges bytes until both ends are idle, and returns what the client put on
     * the wire.
     */
    String send(byte[] message) throws IOException {
      client.wire.send(ByteBuffer.wrap(message));
      StringBuilder seen = new StringBuilder();
      for (int round = 0; round < 5; round++) {
        byte[] said = client.takeSaid();
        seen.append(new String(said, StandardCharsets.ISO_8859_1));
        server.hear(said, pieces);
        client.hear(server.takeSaid(), pieces);
      }
      return seen.toString();
    }
  }

  private static Connection closed(long seed) throws IOException {
    Connection c = new Connection(KEYS.security(Mode.TLS), KEYS.security(Mode.TLS), seed);
    c.send(new byte[0]);
    return c;
  }

  @ParameterizedTest
  @CsvSource({
    "NONE,ACCEPT,true", "ACCEPT,NONE,true", "ACCEPT,ACCEPT,true", "ACCEPT,PREFER,true",
    "PREFER,ACCEPT,false", "PREFER,TLS,false", "TLS,PREFER,false", "TLS,TLS,false"
  })
  void neighbouringModesWorkTogether(Mode client, Mode server, boolean isReadable)
      throws IOException {
    Connection c = new Connection(KEYS.security(client), KEYS.security(server), 1);

    String seen = c.send(SECRET);
    c.server.wire.send(ByteBuffer.wrap(SECRET));
    c.client.hear(c.server.takeSaid(), c.pieces);

    assertThat(c.server.got.toByteArray()).isEqualTo(SECRET);
    assertThat(c.client.got.toByteArray()).isEqualTo(SECRET);
    assertThat(seen.contains("nobody else")).isEqualTo(isReadable);
  }

  @Test
  void carriesMessagesOfAllSizesInWhicheverPiecesTheyCome() throws IOException {
    Connection c = closed(2);
    for (int i = 0; i < 60; i++) {
      byte[] message = new byte[c.pieces.nextInt(1 << c.pieces.nextInt(21))];
      c.pieces.nextBytes(message);
      c.server.got.reset();

      c.send(message);

      assertThat(c.server.got.toByteArray()).isEqualTo(message);
    }
  }

  @Test
  void nothingIsTakenOfWhichAnyByteWasChanged() throws IOException {
    for (int at = 0; at < SECRET.length + 22; at += 3) {
      Connection c = closed(at);
      c.client.wire.send(ByteBuffer.wrap(SECRET));
      c.client.wire.send(ByteBuffer.allocate(40_000)); // in case the length field has increased
      byte[] said = c.client.takeSaid();
      said[at] ^= 4;

      assertThatThrownBy(() -> c.server.hear(said, c.pieces)).isInstanceOf(SSLException.class);
      assertThat(c.server.got.size()).isZero();
    }
  }

  @Test
  void nothingIsTakenTwice() throws IOException {
    Connection c = closed(3);
    c.client.wire.send(ByteBuffer.wrap(SECRET));
    byte[] said = c.client.takeSaid();
    c.server.hear(said, c.pieces);

    assertThatThrownBy(() -> c.server.hear(said, c.pieces)).isInstanceOf(SSLException.class);
    assertThat(c.server.got.toByteArray()).isEqualTo(SECRET);
  }

  private static void isRefused(Security client, Security server, String cause) {
    Connection c = new Connection(client, server, 4);

    assertThatThrownBy(() -> c.send(SECRET))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining(cause);
    assertThat(c.server.got.size()).isZero();
  }

  @Test
  void refusesWhoHasNoKeyThatCounts() {
    Security server = KEYS.security(Mode.TLS);
    Key foreign = new TestKeys().client("stranger");
    List<X509Certificate> ours = List.of(KEYS.authority().key().certificate());
    Key old = KEYS.issuedAt("old", Instant.now().minus(Duration.ofDays(91)));
    Key early = KEYS.issuedAt("early", Instant.now().plus(Duration.ofDays(2)));
    Key stolen = new Key(foreign.secret(), KEYS.client("other").chain());

    isRefused(Security.NONE, server, "without a key");
    isRefused(KEYS.security(Mode.ACCEPT), server, "without a key");
    isRefused(
        Security.of(Mode.TLS, new Key(foreign.secret(), foreign.chain(), ours)),
        server,
        "client stranger belongs to another cluster");
    isRefused(Security.of(Mode.TLS, old), server, "client old has expired");
    isRefused(Security.of(Mode.TLS, early), server, "clock");
    isRefused(Security.of(Mode.TLS, stolen), server, "signature");
  }

  @Test
  void whoIsRefusedHearsSo() {
    Key old = KEYS.issuedAt("old", Instant.now().minus(Duration.ofDays(91)));
    Connection c = new Connection(Security.of(Mode.TLS, old), KEYS.security(Mode.TLS), 6);
    assertThatThrownBy(() -> c.send(SECRET)).isInstanceOf(SSLException.class);

    assertThatThrownBy(() -> c.client.hear(c.server.takeSaid(), c.pieces))
        .isInstanceOfSatisfying(
            SSLException.class, e -> assertThat(Causes.of(e)).contains(Causes.NOT_TAKEN));
  }

  @Test
  void saysNothingToAServerOfAnotherCluster() {
    isRefused(
        KEYS.security(Mode.TLS), new TestKeys().security(Mode.TLS), "belongs to another cluster");
  }

  @Test
  void aKeyCannotIssueAnother() {
    Key client = KEYS.client("laptop");
    Key forged =
        new Authority(client)
            .issue(Bearer.fresh("boss", Set.of(Role.DIR)), Instant.now(), Duration.ofDays(1));
    List<X509Certificate> chain =
        List.of(forged.certificate(), client.certificate(), client.chain().getLast());

    isRefused(
        Security.of(Mode.TLS, new Key(forged.secret(), chain)),
        KEYS.security(Mode.TLS),
        "node boss");
  }

  @Test
  void whoIsWithdrawnLosesItsConnectionAndGetsNoOtherWithARenewedKey() throws IOException {
    Key key = KEYS.client("laptop");
    Bearer bearer = key.bearer().orElseThrow();
    Security server = KEYS.security(Mode.TLS);
    Connection c = new Connection(Security.of(Mode.TLS, key), server, 5);
    c.send(SECRET);

    server.withdraw(bearer);

    assertThatThrownBy(() -> c.server.wire.send(ByteBuffer.wrap(SECRET)))
        .hasMessageContaining("revoked");
    assertThat(c.server.said.size()).isZero();
    assertThatThrownBy(() -> c.send(SECRET)).isInstanceOf(IOException.class);
    assertThat(c.server.got.toByteArray()).isEqualTo(SECRET);
    Key renewed = KEYS.authority().issue(bearer, Instant.now(), Duration.ofDays(1));
    isRefused(Security.of(Mode.TLS, renewed), server, "client laptop was revoked");
  }
}
