package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.CertificateAuthorityServer;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a new node with seeds but no token. A CA server stands in for a secured seed, because both
 * present a certificate.
 */
@Timeout(120)
final class SeedNodeSecurityProbeTest {
  private static final Duration LIFETIME = Duration.ofDays(1);

  private final NodeId node = new NodeId(UUID.randomUUID());
  private final CertificateAuthority authority = CertificateAuthority.generate(Instant.now());
  private final List<AutoCloseable> running = new ArrayList<>();
  private String joinTimeout = "1m";

  @TempDir Path data;
  @TempDir Path home;

  @AfterEach
  void stopServers() {
    CloseHelper.quietCloseAll(running);
  }

  private Config config() {
    return ConfigurationLoader.load(
        Optional.empty(),
        Map.of("troupe.tls.local-nodes", home.toString(), "troupe.node.join-timeout", joinTimeout),
        ConfigFactory.empty());
  }

  private NodeKeyEnrolment of(Set<Role> roles, String... seeds) {
    return new NodeKeyEnrolment(
        new NodeOptions(roles, data, List.of(seeds), config(), Optional.empty()), data, node);
  }

  private TlsCredentials enrolWithTls(Set<Role> roles, String... seeds) throws IOException {
    NodeKeyEnrolment enrolment = of(roles, seeds);
    assertThat(enrolment.mode()).isEqualTo(SecurityMode.TLS);
    return enrolment.key();
  }

  private record SecuredSeed(String address, TlsCredentials tlsCredentials) {}

  private SecuredSeed securedSeed(CertificateAuthority by, Role role) throws IOException {
    TlsCredentials tlsCredentials =
        by.issue(CertificateSubject.withNewId("seed", Set.of(role)), Instant.now(), LIFETIME);
    IssuedKeyRegistry issuedKeyRegistry =
        new IssuedKeyRegistry(List.of(), text -> {}, certificateSubject -> {});
    CaRequestHandler caRequestHandler =
        new CaRequestHandler(by, issuedKeyRegistry, () -> true, LIFETIME, InstantSource.system());
    CertificateAuthorityServer certificateAuthorityServer =
        CertificateAuthorityServer.open(
            "127.0.0.1:0", TlsContext.of(SecurityMode.TLS, tlsCredentials), caRequestHandler, 0);
    running.add(certificateAuthorityServer);
    return new SecuredSeed(certificateAuthorityServer.address(), tlsCredentials);
  }

  /** Registers a seed as a node that this user runs locally. */
  private String registerLocally(SecuredSeed seed) throws IOException {
    TlsKeyFile file = new TlsKeyFile(home.resolve(UUID.randomUUID() + ".pem"));
    file.write(seed.tlsCredentials());
    Files.writeString(
        LocalNodeKeyLocator.file(config(), seed.address()),
        LocalNodeKeyLocator.text(SecurityMode.TLS, file, seed.address()));
    return seed.address();
  }

  private ServerSocket listener() throws IOException {
    ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    running.add(server);
    return server;
  }

  /** Starts a server that closes TLS connections, as an unauthenticated node does. */
  private String unauthenticatedSeed() throws IOException {
    ServerSocket server = listener();
    Thread.ofVirtual()
        .start(
            new FutureTask<>(
                () -> {
                  while (!server.isClosed()) {
                    server.accept().close();
                  }
                  return true;
                }));
    return "127.0.0.1:" + server.getLocalPort();
  }

  private String unusedAddress() throws IOException {
    try (ServerSocket server = listener()) {
      return "127.0.0.1:" + server.getLocalPort();
    }
  }

  @Test
  void obtainsAKeyForOnlyItsRoles() throws IOException {
    TlsCredentials tlsCredentials =
        enrolWithTls(
            Set.of(Role.OSD), unusedAddress(), registerLocally(securedSeed(authority, Role.DIR)));

    assertThat(tlsCredentials.authorities()).isEqualTo(authority.tlsCredentials().authorities());
    assertThat(tlsCredentials.subject().orElseThrow().roles()).containsExactly(Role.OSD);
    assertThat(data.resolve(NodeKeyEnrolment.AUTHORITY)).doesNotExist();
  }

  @Test
  void obtainsANewKeyForAnAddedRole() throws IOException {
    String seed = registerLocally(securedSeed(authority, Role.DIR));
    TlsCredentials was = enrolWithTls(Set.of(Role.OSD), seed);

    assertThat(enrolWithTls(Set.of(Role.OSD), seed)).isEqualTo(was);
    assertThat(enrolWithTls(Set.of(Role.OSD, Role.MRC), seed).subject().orElseThrow().roles())
        .contains(Role.MRC);
  }

  @Test
  void waitsForTheCaOfAStartingSeed() throws Exception {
    SecuredSeed seed = securedSeed(authority, Role.DIR);
    FutureTask<TlsCredentials> key =
        new FutureTask<>(() -> enrolWithTls(Set.of(Role.OSD), seed.address()));
    Thread.ofVirtual().start(key);
    assertThatThrownBy(() -> key.get(500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    registerLocally(seed);

    assertThat(key.get().authorities()).isEqualTo(authority.tlsCredentials().authorities());
  }

  @Test
  void usesAnotherLocalCaIfTheSeedHasNone() throws IOException {
    registerLocally(securedSeed(authority, Role.DIR));
    registerLocally(securedSeed(CertificateAuthority.generate(Instant.now()), Role.DIR));

    TlsCredentials tlsCredentials =
        enrolWithTls(Set.of(Role.OSD), securedSeed(authority, Role.MRC).address());

    assertThat(tlsCredentials.authorities()).isEqualTo(authority.tlsCredentials().authorities());
  }

  @Test
  void discardsTheCaOfAnInterruptedFirstStart() throws IOException {
    enrolWithTls(Set.of(Role.DIR));

    TlsCredentials tlsCredentials =
        enrolWithTls(Set.of(Role.DIR), registerLocally(securedSeed(authority, Role.DIR)));

    assertThat(tlsCredentials.authorities()).isEqualTo(authority.tlsCredentials().authorities());
  }

  @Test
  void isUnauthenticatedIfItsSeedIs() throws IOException {
    assertThat(of(Set.of(Role.OSD), unusedAddress(), unauthenticatedSeed()).mode())
        .isEqualTo(SecurityMode.NONE);
  }

  @Test
  void firstSeedDoesNotWaitButJoinsASecuredSeed() throws IOException {
    String self = "127.0.0.1:2551";
    assertThat(of(Set.of(Role.DIR), self, unusedAddress()).mode()).isEqualTo(SecurityMode.NONE);

    TlsCredentials tlsCredentials =
        enrolWithTls(Set.of(Role.DIR), self, registerLocally(securedSeed(authority, Role.DIR)));

    assertThat(tlsCredentials.authorities()).isEqualTo(authority.tlsCredentials().authorities());
  }

  @Test
  void firstSeedDoesNotBootstrapWhileAnotherHangs() throws IOException {
    joinTimeout = "1ms";
    String hung = "127.0.0.1:" + listener().getLocalPort();

    assertThatThrownBy(() -> of(Set.of(Role.DIR), "127.0.0.1:2551", hung).mode())
        .hasMessageContaining("or hangs");
  }

  @Test
  void rejectsKeyFilesOfAnotherUser() throws IOException {
    assumeTrue(Files.getAttribute(home, "unix:uid").equals(0), "root alone gives files away");
    List<String> seed = List.of(registerLocally(securedSeed(authority, Role.DIR)));
    Path pointedTo =
        TlsKeyFile.of(LocalNodeKeyLocator.withLocalKey(config(), seed)).orElseThrow().path();
    Path planted = data.resolve(NodeKeyEnrolment.AUTHORITY);
    new TlsKeyFile(planted).write(authority.tlsCredentials());

    Files.setAttribute(pointedTo, "unix:uid", 4711);
    Files.setAttribute(planted, "unix:uid", 4711);

    assertThat(TlsKeyFile.of(LocalNodeKeyLocator.withLocalKey(config(), seed))).isEmpty();
    assertThatThrownBy(() -> enrolWithTls(Set.of(Role.DIR)))
        .hasMessageContaining("belongs to another user");
  }

  @Test
  void failedJoinDoesNotFixTheSecurityMode() throws IOException {
    joinTimeout = "1ms";
    SecuredSeed seed = securedSeed(authority, Role.DIR);

    assertThatThrownBy(() -> of(Set.of(Role.OSD), unusedAddress()).mode())
        .hasMessageContaining("(no process listens there)");
    assertThatThrownBy(() -> of(Set.of(Role.OSD), seed.address()).mode())
        .hasMessageContainingAll(seed.address(), "--join", "troupe.security = none");
    joinTimeout = "1m";
    assertThat(enrolWithTls(Set.of(Role.OSD), registerLocally(seed)).subject()).isPresent();
  }

  @Test
  void localKeyIsFoundByAnyHostNameWhileTheNodeRuns() throws IOException {
    String other =
        registerLocally(securedSeed(authority, Role.DIR)).replace("127.0.0.1", "localhost");
    assertThat(TlsKeyFile.of(LocalNodeKeyLocator.withLocalKey(config(), List.of(other))))
        .isPresent();

    stopServers();

    // A closed port still accepts a connection until the server's thread has left accept().
    TestConditionPoller.holds(
        "the key is no longer found",
        Duration.ofSeconds(30),
        () -> TlsKeyFile.of(LocalNodeKeyLocator.withLocalKey(config(), List.of(other))).isEmpty());
  }
}
