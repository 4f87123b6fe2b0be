package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.sharding.security.CertificateRenewer;
import io.troupe.testkit.TestConditionPoller;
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
  private final ClusterKeyFixture keys = new ClusterKeyFixture();
  private final TlsCredentials tlsCredentials = keys.client("laptop");

  @TempDir Path dir;

  private TlsKeyFile with(String text) throws IOException {
    return new TlsKeyFile(Files.writeString(dir.resolve("key.pem"), text));
  }

  @Test
  void newFileIsPrivateAndRenewalKeepsPermissions() throws IOException {
    Path file = dir.resolve("key.pem");
    new TlsKeyFile(file).write(tlsCredentials);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    TlsCredentials renewed = keys.client("laptop");

    new TlsKeyFile(Files.createSymbolicLink(dir.resolve("link"), file)).write(renewed);

    assertThat(new TlsKeyFile(file).read()).isEqualTo(renewed);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-r-----");
  }

  @Test
  void toleratesBomCrLfAndLeadingText() throws IOException {
    assertThat(
            with("\uFEFFBag Attributes\r\n" + PemCodec.of(tlsCredentials).replace("\n", "\r\n"))
                .read())
        .isEqualTo(tlsCredentials);
  }

  @Test
  void readsPkcs12WithItsPassword() throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "any",
        tlsCredentials.privateKey(),
        "sesame".toCharArray(),
        new Certificate[] {tlsCredentials.certificate()});
    Path file = dir.resolve("key.p12");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, "sesame".toCharArray());
    }
    Optional<Path> password = Optional.of(Files.writeString(dir.resolve("password"), "sesame\r\n"));
    Optional<Path> authorities =
        Optional.of(
            Files.writeString(dir.resolve("ca.pem"), PemCodec.of(tlsCredentials.authorities())));

    TlsCredentials read = new TlsKeyFile(file, authorities, password).read();

    assertThat(read)
        .isEqualTo(
            new TlsCredentials(
                tlsCredentials.privateKey(),
                List.of(tlsCredentials.certificate()),
                tlsCredentials.authorities()));
    assertThatThrownBy(() -> new TlsKeyFile(file).read()).hasMessageContaining("wrong password");
    assertThatThrownBy(() -> new TlsKeyFile(file, Optional.empty(), password).read())
        .hasMessageContaining("lacks the certificate of its CA");
  }

  @Test
  void explainsInvalidKeyFiles() {
    String other =
        PemCodec.of(new TlsCredentials(keys.client("other").privateKey(), tlsCredentials.chain()));

    assertThatThrownBy(() -> new TlsKeyFile(dir.resolve("none")).read())
        .hasMessageContaining("does not exist");
    assertThatThrownBy(() -> with("").read()).hasMessageContaining("neither PEM nor PKCS#12");
    assertThatThrownBy(() -> with(PemCodec.of(tlsCredentials.chain())).read())
        .hasMessageContaining("no private key");
    assertThatThrownBy(() -> with(other).read())
        .hasMessageContaining("does not match the private key");
    assertThatThrownBy(
            () -> with(PemCodec.of(tlsCredentials).replace("PRIVATE", "EC PRIVATE")).read())
        .hasMessageContaining("openssl pkey");
  }

  @Test
  void retriesStoringARenewedKey() throws IOException {
    CertificateSubject certificateSubject = tlsCredentials.subject().orElseThrow();
    TlsCredentials due =
        keys.authority()
            .issue(certificateSubject, Instant.now().minusSeconds(30), Duration.ofSeconds(60));
    TlsCredentials renewed =
        keys.authority()
            .issue(certificateSubject, Instant.now().plusSeconds(3600), Duration.ofSeconds(30));
    TlsContext tlsContext = TlsContext.of(SecurityMode.TLS, due);
    TlsKeyFile file = new TlsKeyFile(dir.resolve("later/key.pem"));
    CertificateRenewer certificateRenewer =
        CertificateRenewer.start(tlsContext, file, h -> Optional.of(renewed));
    try (certificateRenewer) {
      TestConditionPoller.holds(
          "it is used", Duration.ofMinutes(1), () -> tlsContext.key().equals(Optional.of(renewed)));

      Files.createDirectory(dir.resolve("later"));

      TestConditionPoller.holds(
          "it is stored", Duration.ofMinutes(1), () -> file.read().equals(renewed));
    }
  }

  @Test
  void renewalIsDueAfterAThirdOfTheLifetime() {
    assertThat(
            CertificateRenewer.isDue(
                tlsCredentials.certificate(), Instant.now().plus(Duration.ofDays(29))))
        .isFalse();
    assertThat(
            CertificateRenewer.isDue(
                tlsCredentials.certificate(), Instant.now().plus(Duration.ofDays(31))))
        .isTrue();
  }
}
