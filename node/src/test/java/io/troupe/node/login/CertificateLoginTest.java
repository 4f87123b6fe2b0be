package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.OtherName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class CertificateLoginTest {
  private static final String FOREIGN = "from a trusted CA";

  private final ExternalCaFixture authority = new ExternalCaFixture();
  @TempDir Path dir;

  private LoginServerFixture open() throws IOException {
    return open("");
  }

  private LoginServerFixture open(String more) throws IOException {
    return LoginServerFixture.withFixedUserIds(
        "authentication = certificate, certificate.authorities = \"%s\"\n%s"
            .formatted(authority.writeTo(dir.resolve("ca.pem")), more));
  }

  @Test
  void theCommonNameIsTheUser() throws Exception {
    TlsCredentials bob =
        authority.issue(
            "CN=bob", ExternalCaFixture.rsa(), KeyPurposeId.id_kp_clientAuth, Duration.ofDays(1));
    try (LoginServerFixture server = open()) {
      assertThat(
              LoginServerFixture.name(
                  server.byCertificate(authority.person("CN=alice,O=CN\\=bob"))))
          .isEqualTo("user.alice");
      assertThat(LoginServerFixture.name(server.byCertificate(bob))).isEqualTo("user.bob");
    }
  }

  @Test
  void refusesInvalidCertificates() throws Exception {
    TlsCredentials expired =
        authority.issue(
            "CN=alice",
            TlsCredentials.generateKeyPair(),
            KeyPurposeId.id_kp_clientAuth,
            Duration.ofHours(-1));
    TlsCredentials stolen =
        new TlsCredentials(
            TlsCredentials.generateKeyPair().getPrivate(), authority.person("CN=alice").chain());
    try (LoginServerFixture server = open()) {
      assertThatThrownBy(() -> server.byCertificate(new ExternalCaFixture().person("CN=alice")))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> server.byCertificate(new ClusterKeyFixture().client("alice")))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> server.byCertificate(authority.server()))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> server.byCertificate(authority.person("O=Example")))
          .hasMessageContaining("one common name, but has 0");
      assertThatThrownBy(() -> server.byCertificate(authority.person("CN=alice+CN=bob")))
          .hasMessageContaining("one common name, but has 2");
      assertThatThrownBy(() -> server.byCertificate(expired)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> server.byCertificate(stolen)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> server.logIn(500, Optional.empty(), LoginRequestHandler.CERTIFICATE))
          .hasMessageContaining("only accepts logins");
      assertThat(server.issuedKeyRegistry.lines()).isEmpty();
    }
  }

  @Test
  void newCrlTakesEffectImmediately() throws Exception {
    TlsCredentials lost = authority.person("CN=alice");
    try (LoginServerFixture server = open()) {
      server.byCertificate(lost);

      Files.writeString(dir.resolve("ca.pem"), authority.revoke(lost), StandardOpenOption.APPEND);

      assertThatThrownBy(() -> server.byCertificate(lost))
          .hasMessage("the certificate was revoked");
      assertThat(LoginServerFixture.name(server.byCertificate(authority.person("CN=alice"))))
          .isEqualTo("user.alice");
    }
  }

  @Test
  void truncatedCrlBlocksLogins() throws Exception {
    TlsCredentials lost = authority.person("CN=alice");
    try (LoginServerFixture server = open()) {
      Files.writeString(
          dir.resolve("ca.pem"),
          authority.revoke(lost).substring(0, 100),
          StandardOpenOption.APPEND);

      assertThatThrownBy(() -> server.byCertificate(lost))
          .hasMessageContaining("cannot verify logins");
    }
  }

  @Test
  void externalCertificateWithNodeSubjectHasNoNodeRights() throws Exception {
    TlsCredentials posing =
        authority.person(
            CertificateSubject.withNewId("head", Set.of(Role.DIR)).distinguishedName());
    String fresh = CaMessageCodec.encodePublicKey(TlsCredentials.generateKeyPair().getPublic());
    assertThat(posing.subject().orElseThrow().isCertificateAuthority()).isTrue();

    try (LoginServerFixture server = open()) {
      for (String[] words :
          List.of(
              new String[] {CaRequestHandler.LIST},
              new String[] {CaMessageCodec.RENEW, fresh},
              new String[] {CaRequestHandler.CREATE, "x", fresh},
              new String[] {CaRequestHandler.INVITE, "dir", "60"})) {
        assertThatThrownBy(() -> server.sendLoginRequest(Optional.of(posing), words))
            .hasMessageContaining("only accepts logins");
        assertThatThrownBy(() -> server.sendCaRequest(posing, words))
            .hasMessageContaining("no reply from the certificate authority");
      }
      assertThat(server.byCertificate(posing).toString())
          .startsWith("CN=user.head,OU=client,OU=rw users:");
    }
  }

  @Test
  void skipsOnlyTheUsersContainerOfActiveDirectory() throws Exception {
    TlsCredentials alice = authority.person("CN=alice,CN=Users,DC=example,DC=org");
    TlsCredentials ambiguous = authority.person("CN=alice,CN=bob,DC=example,DC=org");
    try (LoginServerFixture server = open()) {
      assertThat(LoginServerFixture.name(server.byCertificate(alice))).isEqualTo("user.alice");
      assertThatThrownBy(() -> server.byCertificate(ambiguous)).hasMessageContaining("but has 2");
    }
  }

  private TlsCredentials withAlternativeName(GeneralName name) throws Exception {
    return authority.issue(
        "CN=Full Name",
        TlsCredentials.generateKeyPair(),
        KeyPurposeId.id_kp_clientAuth,
        Duration.ofDays(1),
        name);
  }

  @Test
  void anAlternativeNameCanBeTheUser() throws Exception {
    ASN1ObjectIdentifier type = new ASN1ObjectIdentifier("1.3.6.1.4.1.311.20.2.3");
    OtherName principal = new OtherName(type, new DERUTF8String("alice@EXAMPLE.ORG"));
    TlsCredentials alice = withAlternativeName(new GeneralName(GeneralName.otherName, principal));
    TlsCredentials bob =
        withAlternativeName(new GeneralName(GeneralName.rfc822Name, "bob@example.org"));
    OtherName bare = new OtherName(type, new DERUTF8String("alice"));
    TlsCredentials bareUpn = withAlternativeName(new GeneralName(GeneralName.otherName, bare));
    TlsCredentials bareEmail = withAlternativeName(new GeneralName(GeneralName.rfc822Name, "bob"));
    try (LoginServerFixture upn = open("certificate.name = upn, domain = example.org");
        LoginServerFixture email = open("certificate.name = email, domain = example.org")) {
      assertThat(LoginServerFixture.name(upn.byCertificate(alice))).isEqualTo("user.alice");
      assertThat(LoginServerFixture.name(email.byCertificate(bob))).isEqualTo("user.bob");
      assertThatThrownBy(() -> upn.byCertificate(bob))
          .hasMessageContaining("one user principal name, but has 0");
      assertThatThrownBy(() -> upn.byCertificate(bareUpn)).hasMessageContaining("but has 0");
      assertThatThrownBy(() -> email.byCertificate(bareEmail)).hasMessageContaining("but has 0");
    }
  }
}
