package io.troupe.node.cli.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeySecretsTest {
  private static final Duration LIFETIME = Duration.ofDays(90);
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

  private record MemorySecret(String name, Map<String, String> entries) implements SecretStore {
    @Override
    public Optional<String> read(String entry) {
      return Optional.ofNullable(entries.get(entry));
    }

    @Override
    public boolean replace(String entry, Optional<String> expected, String value) {
      boolean matches = read(entry).equals(expected);
      if (matches) {
        entries.put(entry, value);
      }
      return matches;
    }
  }

  private final MemorySecret authority = new MemorySecret("authority", new HashMap<>());
  private final MemorySecret key = new MemorySecret("key", new HashMap<>());
  @TempDir Path dir;

  private void bootstrap(String server, Instant now) throws Exception {
    CsiBootstrapCommand.bootstrap(dir.resolve(server), authority, key, LIFETIME, now);
  }

  private TlsCredentials driverKey() throws GeneralSecurityException {
    return TlsKeyFile.parsePem(key.read(KeySecretSync.ENTRY).orElseThrow());
  }

  @Test
  void allServersGetOneCaAndKnowTheDriversKey() throws Exception {
    bootstrap("a", NOW);
    TlsCredentials first = driverKey();
    bootstrap("b", NOW);

    assertThat(dir.resolve("b/authority.pem"))
        .hasSameTextualContentAs(dir.resolve("a/authority.pem"));
    assertThat(driverKey().certificate()).isEqualTo(first.certificate());
    assertThat(dir.resolve("b/keys")).content().contains(first.subject().orElseThrow().id());
  }

  @Test
  void aServersDiskRestoresALostSecretAndIsNeverOverwritten() throws Exception {
    bootstrap("a", NOW);
    String original = Files.readString(dir.resolve("a/authority.pem"));
    authority.entries().clear();
    bootstrap("a", NOW);
    assertThat(authority.read("authority.pem")).contains(original);

    authority.entries().clear();
    bootstrap("new", NOW);

    assertThatThrownBy(() -> bootstrap("a", NOW)).hasMessageContaining("another CA");
    assertThat(dir.resolve("a/authority.pem")).hasContent(original);
  }

  @Test
  void anExpiredKeyIsReplacedWithItsId() throws Exception {
    bootstrap("a", NOW.minus(LIFETIME.plusDays(1)));
    TlsCredentials expired = driverKey();

    bootstrap("a", NOW);

    assertThat(driverKey().certificate().getNotAfter().toInstant()).isAfter(NOW);
    assertThat(driverKey().subject()).isEqualTo(expired.subject());
  }

  @Test
  void aRenewalReachesTheSecretUnlessAnAdministratorHasChangedIt() throws Exception {
    Path file = dir.resolve("key.pem");
    KeySecretSync sync = new KeySecretSync(key, file);
    key.entries().put(KeySecretSync.ENTRY, "first");
    sync.run();
    assertThat(file).hasContent("first");

    Files.writeString(file, "renewed");
    sync.run();
    assertThat(key.read(KeySecretSync.ENTRY)).contains("renewed");

    Files.writeString(file, "renewed again");
    key.entries().put(KeySecretSync.ENTRY, "replaced");
    sync.run();
    assertThat(file).hasContent("replaced");
  }
}
