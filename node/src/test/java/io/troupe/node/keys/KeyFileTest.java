package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Pem;
import io.troupe.actors.security.Security;
import io.troupe.sharding.security.Renewal;
import io.troupe.testkit.Eventually;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeyFileTest {
  private final TestKeys keys = new TestKeys();
  private final Key key = keys.client("laptop");

  @TempDir Path dir;

  private KeyFile with(String text) throws IOException {
    return new KeyFile(Files.writeString(dir.resolve("key.pem"), text));
  }

  @Test
  void aNewOneIsForItsOwnerAloneAndARenewedOneForWhoCouldReadIt() throws IOException {
    Path file = dir.resolve("key.pem");
    new KeyFile(file).write(key);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    Key renewed = keys.client("laptop");

    new KeyFile(Files.createSymbolicLink(dir.resolve("link"), file)).write(renewed);

    assertThat(new KeyFile(file).read()).isEqualTo(renewed);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-r-----");
  }

  @Test
  void readsWhatEditorsAndOtherToolsLeave() throws IOException {
    assertThat(with("\uFEFFBag Attributes\r\n" + Pem.of(key).replace("\n", "\r\n")).read())
        .isEqualTo(key);
  }

  @Test
  void readsPkcs12WithItsPassword() throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "any", key.secret(), "sesame".toCharArray(), new Certificate[] {key.certificate()});
    Path file = dir.resolve("key.p12");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, "sesame".toCharArray());
    }
    Optional<Path> password = Optional.of(Files.writeString(dir.resolve("password"), "sesame\r\n"));
    Optional<Path> authorities =
        Optional.of(Files.writeString(dir.resolve("ca.pem"), Pem.of(key.authorities())));

    Key read = new KeyFile(file, authorities, password).read();

    assertThat(read)
        .isEqualTo(new Key(key.secret(), List.of(key.certificate()), key.authorities()));
    assertThatThrownBy(() -> new KeyFile(file).read()).hasMessageContaining("wrong password");
    assertThatThrownBy(() -> new KeyFile(file, Optional.empty(), password).read())
        .hasMessageContaining("lacks the certificate of its CA");
  }

  @Test
  void saysWhatIsWrongWithOne() {
    String other = Pem.of(new Key(keys.client("other").secret(), key.chain()));

    assertThatThrownBy(() -> new KeyFile(dir.resolve("none")).read())
        .hasMessageContaining("does not exist");
    assertThatThrownBy(() -> with("").read()).hasMessageContaining("neither PEM nor PKCS#12");
    assertThatThrownBy(() -> with(Pem.of(key.chain())).read())
        .hasMessageContaining("no private key");
    assertThatThrownBy(() -> with(other).read())
        .hasMessageContaining("does not match the private key");
    assertThatThrownBy(() -> with(Pem.of(key).replace("PRIVATE", "EC PRIVATE")).read())
        .hasMessageContaining("openssl pkey");
  }

  @Test
  void aRenewedOneThatCouldNotBeStoredIsStoredLater() throws IOException {
    Bearer bearer = key.bearer().orElseThrow();
    Key due =
        keys.authority().issue(bearer, Instant.now().minusSeconds(30), Duration.ofSeconds(60));
    Key renewed =
        keys.authority().issue(bearer, Instant.now().plusSeconds(3600), Duration.ofSeconds(30));
    Security security = Security.of(Mode.TLS, due);
    KeyFile file = new KeyFile(dir.resolve("later/key.pem"));
    Renewal renewal = Renewal.start(security, file, h -> Optional.of(renewed));
    try (renewal) {
      Eventually.holds(
          "it is used", Duration.ofMinutes(1), () -> security.key().equals(Optional.of(renewed)));

      Files.createDirectory(dir.resolve("later"));

      Eventually.holds("it is stored", Duration.ofMinutes(1), () -> file.read().equals(renewed));
    }
  }

  @Test
  void isDueAfterAThirdOfItsTime() {
    assertThat(Renewal.isDue(key.certificate(), Instant.now().plus(Duration.ofDays(29)))).isFalse();
    assertThat(Renewal.isDue(key.certificate(), Instant.now().plus(Duration.ofDays(31)))).isTrue();
  }
}
