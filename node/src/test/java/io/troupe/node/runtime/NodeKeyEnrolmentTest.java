package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.keys.JoinToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeKeyEnrolmentTest {
  private static final Map<String, String> TLS = Map.of(SecurityMode.KEY, "tls");
  private static final Map<String, String> NONE = Map.of(SecurityMode.KEY, "none");

  private final NodeId node = new NodeId(UUID.randomUUID());

  @TempDir Path dir;

  private NodeKeyEnrolment of(
      NodeId as, Map<String, String> keys, Set<Role> roles, String... seeds) {
    Config config = ConfigurationLoader.load(Optional.empty(), keys, ConfigFactory.empty());
    return new NodeKeyEnrolment(
        new NodeOptions(roles, dir, List.of(seeds), config, Optional.empty()), dir, as);
  }

  private NodeKeyEnrolment first(Map<String, String> keys) {
    return of(node, keys, Set.of(Role.DIR));
  }

  private void opensStore() throws IOException {
    Files.writeString(Files.createDirectories(dir.resolve("lsm")).resolve("CURRENT"), "");
  }

  private void becomesMember() throws IOException {
    opensStore();
    new ClusterPeerStore(dir).saveClusterId(UUID.randomUUID());
  }

  @Test
  void bootstrapNodeIsSecuredAndKeepsItsKey() throws IOException {
    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
    TlsCredentials tlsCredentials = first(Map.of()).key();
    becomesMember();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
    assertThat(first(Map.of()).key()).isEqualTo(tlsCredentials);
  }

  @Test
  void nodeThatIsItsOnlySeedIsSecured() throws IOException {
    NodeKeyEnrolment alone = of(node, Map.of(), Set.of(Role.DIR), "127.0.0.1:2551");

    assertThat(alone.mode()).isEqualTo(SecurityMode.TLS);
    assertThat(alone.key().subject()).isPresent();
  }

  @Test
  void memberStaysUnauthenticatedUntilTlsIsConfigured() throws IOException {
    assertThat(first(NONE).mode()).isEqualTo(SecurityMode.NONE);
    becomesMember();
    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.NONE);
    Files.delete(dir.resolve(ClusterPeerStore.CLUSTER));
    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.NONE);

    first(TLS).key();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
  }

  @Test
  void legacyStoreWithoutClusterIdStaysUnauthenticated() throws IOException {
    opensStore();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.NONE);
  }

  @Test
  void interruptedFirstStartDoesNotDisableTls() throws IOException {
    assertThat(first(NONE).mode()).isEqualTo(SecurityMode.NONE);
    opensStore();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
  }

  @Test
  void interruptedFirstStartDoesNotForceTls() throws IOException {
    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
    first(Map.of()).key();
    opensStore();

    assertThat(first(NONE).mode()).isEqualTo(SecurityMode.NONE);
    becomesMember();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.NONE);
  }

  @Test
  void memberKeepsItsCaWithAnyOptions() throws IOException {
    first(Map.of()).mode();
    TlsCredentials tlsCredentials = first(Map.of()).key();
    becomesMember();

    first(NONE).mode();
    NodeKeyEnrolment seeded = of(node, Map.of(), Set.of(Role.DIR), "127.0.0.1:1");

    assertThat(seeded.mode()).isEqualTo(SecurityMode.TLS);
    assertThat(seeded.key()).isEqualTo(tlsCredentials);
    assertThat(seeded.authority()).isPresent();
  }

  @Test
  void onlyTheFirstNodeCreatesACa() {
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.OSD)).key()).hasMessageContaining("--join");
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.DIR), "127.0.0.1:1").key())
        .hasMessageContaining("--join");
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void nodeWithCaKeyIssuesItsOwnKeys() throws IOException {
    TlsCredentials was = first(TLS).key();

    TlsCredentials more = of(node, TLS, Set.of(Role.DIR, Role.OSD)).key();
    NodeId next = new NodeId(UUID.randomUUID());
    TlsCredentials afterNewId = of(next, TLS, Set.of(Role.DIR)).key();

    CertificateSubject certificateSubject = was.subject().orElseThrow();
    assertThat(more.subject())
        .contains(
            new CertificateSubject(
                certificateSubject.name(),
                Set.of(Role.DIR, Role.OSD),
                certificateSubject.id(),
                Optional.empty()));
    assertThat(afterNewId.subject().orElseThrow().name()).isEqualTo(next.toString());
    assertThat(afterNewId.subject().orElseThrow().id()).isNotEqualTo(certificateSubject.id());
    assertThat(afterNewId.authorities()).isEqualTo(was.authorities());
  }

  @Test
  void rejectedKeyDoesNotEnableTls(@TempDir Path elsewhere) throws IOException {
    Path file = elsewhere.resolve("client.pem");
    new TlsKeyFile(file).write(new ClusterKeyFixture().client("laptop"));
    becomesMember();

    assertThatThrownBy(() -> first(Map.of(TlsKeyFile.KEY, file.toString())).key())
        .hasMessageContaining("is for client");
    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.NONE);
  }

  @Test
  void tokenOfAnotherClusterDoesNotReplaceTheCa() throws IOException {
    first(TLS).key();
    Files.delete(dir.resolve(NodeKeyEnrolment.KEY));
    JoinToken token =
        new JoinToken(
            "127.0.0.1:1", 1, "00".repeat(32), "00".repeat(16), Set.of(Role.DIR), Instant.EPOCH);
    Config config = ConfigurationLoader.load(Optional.empty(), TLS, ConfigFactory.empty());
    NodeOptions invited =
        new NodeOptions(Set.of(Role.DIR), dir, List.of(), config, Optional.of(token));

    assertThatThrownBy(() -> new NodeKeyEnrolment(invited, dir, node).key())
        .hasMessageContaining("a different cluster");
  }

  @Test
  void removingTheKeySettingNeitherDisablesTlsNorCreatesACa(@TempDir Path elsewhere)
      throws IOException {
    Path file = elsewhere.resolve("own.pem");
    new TlsKeyFile(file).write(new ClusterKeyFixture().authority().tlsCredentials());
    first(Map.of(TlsKeyFile.KEY, file.toString())).key();

    assertThat(first(Map.of()).mode()).isEqualTo(SecurityMode.TLS);
    assertThatThrownBy(() -> first(Map.of()).key()).hasMessageContaining("its previous --key");
  }
}
