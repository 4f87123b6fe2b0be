package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.node.config.Configuration;
import io.troupe.node.keys.TestKeys;
import io.troupe.node.keys.Token;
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

final class EnrolmentTest {
  private static final Map<String, String> TLS = Map.of(Mode.KEY, "tls");
  private static final Map<String, String> NONE = Map.of(Mode.KEY, "none");

  private final NodeId node = new NodeId(UUID.randomUUID());

  @TempDir Path dir;

  private Enrolment of(NodeId as, Map<String, String> keys, Set<Role> roles, String... seeds) {
    Config config = Configuration.load(Optional.empty(), keys, ConfigFactory.empty());
    return new Enrolment(new NodeOptions(roles, dir, List.of(seeds), config), dir, as);
  }

  private Enrolment first(Map<String, String> keys) {
    return of(node, keys, Set.of(Role.DIR));
  }

  private void opensStore() throws IOException {
    Files.writeString(Files.createDirectories(dir.resolve("lsm")).resolve("CURRENT"), "");
  }

  private void becomesMember() throws IOException {
    opensStore();
    new Peers(dir).learned(UUID.randomUUID());
  }

  @Test
  void aNodeThatBeginsAloneIsClosedAndKeepsItsKey() throws IOException {
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    Key key = first(Map.of()).key();
    becomesMember();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    assertThat(first(Map.of()).key()).isEqualTo(key);
  }

  @Test
  void soIsOneThatIsItsOwnOnlySeed() throws IOException {
    Enrolment alone = of(node, Map.of(), Set.of(Role.DIR), "127.0.0.1:2551");

    assertThat(alone.mode()).isEqualTo(Mode.TLS);
    assertThat(alone.key().bearer()).isPresent();
  }

  @Test
  void aMemberOfAnOpenClusterIsOpenUntilItIsTold() throws IOException {
    assertThat(first(NONE).mode()).isEqualTo(Mode.NONE);
    becomesMember();
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);
    Files.delete(dir.resolve(Peers.CLUSTER));
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);

    first(TLS).key();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
  }

  @Test
  void soIsAStoreOfAVersionThatNotedNoCluster() throws IOException {
    opensStore();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);
  }

  @Test
  void aFirstStartThatBrokeOffLeavesNoNodeOpen() throws IOException {
    assertThat(first(NONE).mode()).isEqualTo(Mode.NONE);
    opensStore();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
  }

  @Test
  void norClosed() throws IOException {
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    first(Map.of()).key();
    opensStore();

    assertThat(first(NONE).mode()).isEqualTo(Mode.NONE);
    becomesMember();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);
  }

  @Test
  void theAuthorityOfAMemberOutlastsAnyCommandLine() throws IOException {
    first(Map.of()).mode();
    Key key = first(Map.of()).key();
    becomesMember();

    first(NONE).mode();
    Enrolment seeded = of(node, Map.of(), Set.of(Role.DIR), "127.0.0.1:1");

    assertThat(seeded.mode()).isEqualTo(Mode.TLS);
    assertThat(seeded.key()).isEqualTo(key);
    assertThat(seeded.authority()).isPresent();
  }

  @Test
  void onlyTheFirstNodeMakesAnAuthority() {
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.OSD)).key()).hasMessageContaining("--join");
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.DIR), "127.0.0.1:1").key())
        .hasMessageContaining("--join");
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void whoHasTheAuthorityGivesItselfWhatItLacks() throws IOException {
    Key was = first(TLS).key();

    Key more = of(node, TLS, Set.of(Role.DIR, Role.OSD)).key();
    NodeId next = new NodeId(UUID.randomUUID());
    Key afterGivingUp = of(next, TLS, Set.of(Role.DIR)).key();

    Bearer bearer = was.bearer().orElseThrow();
    assertThat(more.bearer())
        .contains(new Bearer(bearer.name(), Set.of(Role.DIR, Role.OSD), bearer.id()));
    assertThat(afterGivingUp.bearer().orElseThrow().name()).isEqualTo(next.toString());
    assertThat(afterGivingUp.bearer().orElseThrow().id()).isNotEqualTo(bearer.id());
    assertThat(afterGivingUp.authorities()).isEqualTo(was.authorities());
  }

  @Test
  void aKeyThatIsRefusedDoesNotCloseANode(@TempDir Path elsewhere) throws IOException {
    Path file = elsewhere.resolve("client.pem");
    new KeyFile(file).write(new TestKeys().client("laptop"));
    becomesMember();

    assertThatThrownBy(() -> first(Map.of(KeyFile.KEY, file.toString())).key())
        .hasMessageContaining("is for client");
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);
  }

  @Test
  void aTokenOfAnotherClusterLeavesTheAuthorityAlone() throws IOException {
    first(TLS).key();
    Files.delete(dir.resolve(Enrolment.KEY));
    Token token =
        new Token(
            "127.0.0.1:1", 1, "00".repeat(32), "00".repeat(16), Set.of(Role.DIR), Instant.EPOCH);
    Config config = Configuration.load(Optional.empty(), TLS, ConfigFactory.empty());
    NodeOptions invited =
        new NodeOptions(Set.of(Role.DIR), dir, List.of(), config, Optional.of(token));

    assertThatThrownBy(() -> new Enrolment(invited, dir, node).key())
        .hasMessageContaining("a different cluster");
  }

  @Test
  void aNodeWhoseKeyIsNoLongerNamedNeitherOpensNorMakesAnAuthority(@TempDir Path elsewhere)
      throws IOException {
    Path file = elsewhere.resolve("own.pem");
    new KeyFile(file).write(new TestKeys().authority().key());
    first(Map.of(KeyFile.KEY, file.toString())).key();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    assertThatThrownBy(() -> first(Map.of()).key()).hasMessageContaining("its previous --key");
  }
}
