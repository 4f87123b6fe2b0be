package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.id.FileId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the properties of logins that do not depend on the plug-ins. */
@Timeout(120)
final class LoginKeysTest {
  private static final String RIGHT = "right";
  private static final String PUBLIC =
      CaMessageCodec.encodePublicKey(TlsCredentials.generateKeyPair().getPublic());

  private final ClusterKeyFixture keys = new ClusterKeyFixture();
  private volatile UserIds ids = new UserIds(2001, 3001, List.of(70, 3001, 0, 60));

  private static Verdict check(Proof proof, Instant now) {
    if (!(proof instanceof Proof.Password said)) {
      return new Verdict.OtherKind();
    }
    return said.password().equals(RIGHT)
        ? new Verdict.Proven(said.user())
        : new Verdict.Refused("no");
  }

  private LoginServerFixture open(String settings) throws IOException {
    return open(settings, Duration.ZERO, List.of(LoginKeysTest::check));
  }

  private LoginServerFixture open(
      String settings, Duration wrongPasswordDelay, List<Authentication.Check> checks)
      throws IOException {
    return new LoginServerFixture(
        new Plugins(checks, user -> Optional.of(ids)), settings, keys, wrongPasswordDelay);
  }

  private static String id(TlsCredentials tlsCredentials) {
    return tlsCredentials.subject().orElseThrow().id();
  }

  @Test
  void keyMapsLocalUserAndRootToTheAccountForTwelveHours() throws IOException {
    try (LoginServerFixture server = open("")) {
      TlsCredentials tlsCredentials = server.byPassword("alice", RIGHT);

      assertThat(LoginServerFixture.grant(tlsCredentials))
          .isEqualTo("rw users:500:2001/0:2001 groups:500:3001/500:60/500:70/0:3001 login");
      assertThat(tlsCredentials.certificate().getNotAfter().toInstant())
          .isBetween(Instant.now().plusSeconds(11 * 3600), Instant.now().plusSeconds(12 * 3600));
      assertThat(
              LoginServerFixture.grant(
                  server.logIn(0, Optional.empty(), LoginRequestHandler.PASSWORD, "alice", RIGHT)))
          .isEqualTo("rw users:0:2001 groups:0:3001/0:60/0:70 login");
    }
  }

  @Test
  void dropsHighestExcessGroupsAndKeyFitsAHandshake() throws IOException {
    ids = new UserIds(2001, -2, IntStream.range(-302, -2).boxed().toList());
    try (LoginServerFixture server = open("")) {
      TlsCredentials tlsCredentials =
          server.logIn(
              Integer.MAX_VALUE, Optional.empty(), LoginRequestHandler.PASSWORD, "alice", RIGHT);

      UidGidMap gids =
          tlsCredentials
              .subject()
              .flatMap(CertificateSubject::grant)
              .flatMap(ClientKeyPermissions::users)
              .orElseThrow()
              .gids();
      assertThat(List.of(-2, -302, -49)).allMatch(gids::reaches);
      assertThat(gids.reaches(-48)).isFalse();
      assertThatThrownBy(() -> server.sendCaRequest(tlsCredentials, CaRequestHandler.LIST))
          .hasMessageContaining("requires the key of a node");
      assertThat(
              server.sendLoginRequest(
                  Optional.empty(),
                  LoginRequestHandler.LOGIN,
                  PUBLIC,
                  "1",
                  "1",
                  LoginRequestHandler.PASSWORD,
                  "alice",
                  RIGHT))
          .endsWith("46");
    }
  }

  @Test
  void refusesRootAndSystemAccounts() throws IOException {
    try (LoginServerFixture server = open("lowest-uid = 500")) {
      for (int[] barred :
          new int[][] {{0, 100}, {499, 100}, {65_534, 100}, {-1, 100}, {500, 0}, {500, -1}}) {
        ids = new UserIds(barred[0], barred[1], List.of());
        assertThatThrownBy(() -> server.byPassword("alice", RIGHT))
            .hasMessageMatching("alice has (the )?(uid|primary group) .*");
      }
      ids = new UserIds(500, 100, List.of());
      assertThat(LoginServerFixture.grant(server.byPassword("alice", RIGHT)))
          .contains("users:500/0:500");
    }
  }

  @Test
  void settingRestrictsKeysToOneVolume() throws IOException {
    try (LoginServerFixture home = open("volume = home");
        LoginServerFixture none = open("volume = gone")) {
      assertThat(LoginServerFixture.grant(home.byPassword("alice", RIGHT)))
          .startsWith("rw volume:" + LoginServerFixture.HOME + ":" + FileId.ROOT_INODE + ":home ");
      assertThatThrownBy(() -> none.byPassword("alice", RIGHT))
          .hasMessageContaining("gone, which does not exist");
    }
  }

  @Test
  void aKeyIsNotRenewed() throws IOException {
    try (LoginServerFixture server = open("")) {
      TlsCredentials tlsCredentials = server.byPassword("alice", RIGHT);

      assertThatThrownBy(() -> server.sendCaRequest(tlsCredentials, CaMessageCodec.RENEW, PUBLIC))
          .hasMessageContaining("cannot be renewed");
    }
  }

  @Test
  void userIsRecordedOnceAndRevocationCoversAllEarlierKeys() throws IOException {
    try (LoginServerFixture server = open("");
        LoginServerFixture other = open("")) {
      TlsCredentials first = server.byPassword("alice", RIGHT);
      TlsCredentials second =
          server.logIn(777, Optional.empty(), LoginRequestHandler.PASSWORD, "alice", RIGHT);
      TlsCredentials elsewhere = other.byPassword("alice", RIGHT);
      assertThat(server.issuedKeyRegistry.lines()).hasSize(1);
      TlsCredentials bob = server.byPassword("bob", RIGHT);

      server.asOperator(CaRequestHandler.REVOKE, "user.alice");
      TlsCredentials later = server.byPassword("alice", RIGHT);

      for (TlsCredentials out : List.of(first, second, elsewhere)) {
        assertThatThrownBy(() -> server.sendCaRequest(out, CaRequestHandler.LIST))
            .hasMessageContaining("no reply from the certificate authority");
      }
      for (TlsCredentials in : List.of(bob, later)) {
        assertThatThrownBy(() -> server.sendCaRequest(in, CaRequestHandler.LIST))
            .hasMessageContaining("requires the key of a node");
      }
      assertThat(id(server.byPassword("alice", RIGHT))).isEqualTo(id(later));
      assertThat(server.issuedKeyRegistry.lines()).hasSize(4);
    }
  }

  @Test
  void keyNamesOfUsersAndMachinesNeverCollide() throws IOException {
    List<String> users =
        List.of(
            "a_b",
            "a@b",
            "a b",
            "A_b",
            ".a_b",
            "ä,OU=dir",
            "x".repeat(59),
            "x".repeat(60),
            "x".repeat(256));
    try (LoginServerFixture server = open("")) {
      Set<String> names = new HashSet<>();
      for (String user : users) {
        names.add(LoginServerFixture.name(server.byPassword(user, RIGHT)));
      }
      server.issuedKeyRegistry.recordIssued(CertificateSubject.withNewId("user.old", Set.of()));

      assertThat(names).hasSameSizeAs(users).contains("user.a_b");
      assertThatThrownBy(() -> server.asOperator(CaRequestHandler.CREATE, "user.carol", PUBLIC))
          .hasMessageContaining("reserved for logins");
      assertThatThrownBy(() -> server.byPassword("old", RIGHT))
          .hasMessageContaining("a client machine has a key named user.old");
    }
  }

  @Test
  void issuesNoKeyWithOldNodesOrAFullDisk() throws IOException {
    try (LoginServerFixture server = open("")) {
      server.protocol = ProtocolVersions.FIRST;
      assertThatThrownBy(() -> server.byPassword("alice", RIGHT))
          .hasMessageContaining("earlier version");

      server.protocol = ProtocolVersions.RELEASE_0_2;
      server.isDiskFull = true;
      assertThatThrownBy(() -> server.byPassword("alice", RIGHT))
          .hasMessageContaining("cannot record the key");
    }
  }

  @Test
  void rateLimitsAfterTenFailuresDespiteSuccessfulLogins() throws IOException {
    try (LoginServerFixture server = open("")) {
      for (int i = 0; i < 10; i++) {
        server.byPassword("bob", RIGHT);
        assertThatThrownBy(() -> server.byPassword("alice", "guess"))
            .hasMessageContaining("wrong user name or password");
      }

      assertThatThrownBy(() -> server.byPassword("alice", RIGHT))
          .hasMessageEndingWith("try again in 10 s");
      assertThatThrownBy(() -> server.byPassword("carol", "guess"))
          .hasMessageEndingWith("try again in 10 s");
      server.advanceClock(Duration.ofSeconds(10));
      assertThat(LoginServerFixture.name(server.byPassword("alice", RIGHT)))
          .isEqualTo("user.alice");
    }
  }

  @Test
  void wrongPasswordReplyIsDelayed() throws IOException {
    try (LoginServerFixture server =
        open("", Duration.ofMillis(300), List.of(LoginKeysTest::check))) {
      long begun = System.nanoTime();

      assertThatThrownBy(() -> server.byPassword("alice", "guess"))
          .hasMessageContaining("wrong user name or password");

      assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofMillis(300));
    }
  }

  @Test
  void failingPluginFallsThroughToTheNext() throws IOException {
    Authentication.Check broken =
        (proof, now) -> {
          throw new IllegalStateException();
        };
    try (LoginServerFixture server =
        open("", Duration.ZERO, List.of(broken, LoginKeysTest::check))) {
      assertThat(LoginServerFixture.name(server.byPassword("alice", RIGHT)))
          .isEqualTo("user.alice");
      assertThatThrownBy(() -> server.byPassword("alice", "guess"))
          .hasMessageContaining("cannot verify logins");
    }
  }

  @Test
  void refusesMalformedRequests() throws IOException {
    try (LoginServerFixture server = open("")) {
      for (String words :
          List.of(
              "login",
              "login ? 1 1 token t",
              "login K x 1 token t",
              "login K 1 4294967295 token t",
              "login K 1 1 token",
              "login K 1 1 other")) {
        String[] said =
            Stream.of(words.split(" ", -1))
                .map(w -> w.equals("K") ? PUBLIC : w)
                .toArray(String[]::new);
        assertThatThrownBy(() -> server.sendLoginRequest(Optional.empty(), said))
            .hasMessageContaining("only accepts logins");
      }
      assertThatThrownBy(() -> server.byToken("t"))
          .hasMessage("this cluster does not accept a token for logins");
    }
  }
}
