package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Holder;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.node.config.Configuration;
import io.troupe.node.keys.TestKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EnrolmentTest {
  private static final Map<String, String> TLS = Map.of(Mode.KEY, "tls");

  private final NodeId node = new NodeId(UUID.randomUUID());

  @TempDir Path dir;

  private Enrolment of(NodeId as, Map<String, String> keys, Set<Role> roles, String... seeds) {
    Config config = Configuration.load(Optional.empty(), keys, ConfigFactory.empty());
    return new Enrolment(new NodeOptions(roles, dir, List.of(seeds), config), dir, as);
  }

  private Enrolment first(Map<String, String> keys) {
    return of(node, keys, Set.of(Role.DIR));
  }

  @Test
  void aNodeIsOpenUntilItIsToldAndThenStaysClosedWithTheSameKey() throws IOException {
    assertThat(first(Map.of()).mode()).isEqualTo(Mode.NONE);

    Key key = first(TLS).key();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    assertThat(first(Map.of()).key()).isEqualTo(key);
  }

  @Test
  void onlyTheFirstNodeMakesAnAuthority() {
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.OSD)).key()).hasMessageContaining("--join");
    assertThatThrownBy(() -> of(node, TLS, Set.of(Role.DIR), "head").key())
        .hasMessageContaining("--join");
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void whoHasTheAuthorityGivesItselfWhatItLacks() throws IOException {
    Key was = first(TLS).key();

    Key more = of(node, TLS, Set.of(Role.DIR, Role.OSD)).key();
    NodeId next = new NodeId(UUID.randomUUID());
    Key afterGivingUp = of(next, TLS, Set.of(Role.DIR)).key();

    Holder holder = was.holder().orElseThrow();
    assertThat(more.holder())
        .contains(new Holder(holder.name(), Set.of(Role.DIR, Role.OSD), holder.id()));
    assertThat(afterGivingUp.holder().orElseThrow().name()).isEqualTo(next.toString());
    assertThat(afterGivingUp.holder().orElseThrow().id()).isNotEqualTo(holder.id());
    assertThat(afterGivingUp.authorities()).isEqualTo(was.authorities());
  }

  @Test
  void aNodeWhoseKeyIsNoLongerNamedNeitherOpensNorMakesAnAuthority(@TempDir Path elsewhere)
      throws IOException {
    Path file = elsewhere.resolve("own.pem");
    new KeyFile(file).write(new TestKeys().authority().key());
    first(Map.of(KeyFile.KEY, file.toString())).key();

    assertThat(first(Map.of()).mode()).isEqualTo(Mode.TLS);
    assertThatThrownBy(() -> first(Map.of()).key()).hasMessageContaining("the --key that it had");
  }
}
