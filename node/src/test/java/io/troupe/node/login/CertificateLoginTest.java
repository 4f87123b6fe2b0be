package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.LoginDesk;
import io.troupe.node.keys.TestKeys;
import io.troupe.sharding.security.OfficeWords;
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

  private final OtherAuthority authority = new OtherAuthority();
  @TempDir Path dir;

  private TestOffice open() throws IOException {
    return open("");
  }

  private TestOffice open(String more) throws IOException {
    return TestOffice.forAnybody(
        "authentication = certificate, certificate.authorities = \"%s\"\n%s"
            .formatted(authority.writeTo(dir.resolve("ca.pem")), more));
  }

  @Test
  void theCommonNameIsTheUser() throws Exception {
    Key bob =
        authority.issue(
            "CN=bob", OtherAuthority.rsa(), KeyPurposeId.id_kp_clientAuth, Duration.ofDays(1));
    try (TestOffice office = open()) {
      assertThat(TestOffice.name(office.byCertificate(authority.person("CN=alice,O=CN\\=bob"))))
          .isEqualTo("user.alice");
      assertThat(TestOffice.name(office.byCertificate(bob))).isEqualTo("user.bob");
    }
  }

  @Test
  void refusesThoseThatDoNotCount() throws Exception {
    Key expired =
        authority.issue(
            "CN=alice", Key.pair(), KeyPurposeId.id_kp_clientAuth, Duration.ofHours(-1));
    Key stolen = new Key(Key.pair().getPrivate(), authority.person("CN=alice").chain());
    try (TestOffice office = open()) {
      assertThatThrownBy(() -> office.byCertificate(new OtherAuthority().person("CN=alice")))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> office.byCertificate(new TestKeys().client("alice")))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> office.byCertificate(authority.server()))
          .hasMessageContaining(FOREIGN);
      assertThatThrownBy(() -> office.byCertificate(authority.person("O=Example")))
          .hasMessageContaining("one common name, but has 0");
      assertThatThrownBy(() -> office.byCertificate(authority.person("CN=alice+CN=bob")))
          .hasMessageContaining("one common name, but has 2");
      assertThatThrownBy(() -> office.byCertificate(expired)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> office.byCertificate(stolen)).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> office.logIn(500, Optional.empty(), LoginDesk.CERTIFICATE))
          .hasMessageContaining("only accepts logins");
      assertThat(office.ledger.lines()).isEmpty();
    }
  }

  @Test
  void aListOfRevokedOnesCountsAtOnce() throws Exception {
    Key lost = authority.person("CN=alice");
    try (TestOffice office = open()) {
      office.byCertificate(lost);

      Files.writeString(dir.resolve("ca.pem"), authority.revoke(lost), StandardOpenOption.APPEND);

      assertThatThrownBy(() -> office.byCertificate(lost))
          .hasMessage("the certificate was revoked");
      assertThat(TestOffice.name(office.byCertificate(authority.person("CN=alice"))))
          .isEqualTo("user.alice");
    }
  }

  @Test
  void aListThatIsCutShortLetsNobodyIn() throws Exception {
    Key lost = authority.person("CN=alice");
    try (TestOffice office = open()) {
      Files.writeString(
          dir.resolve("ca.pem"),
          authority.revoke(lost).substring(0, 100),
          StandardOpenOption.APPEND);

      assertThatThrownBy(() -> office.byCertificate(lost))
          .hasMessageContaining("cannot verify logins");
    }
  }

  @Test
  void oneThatReadsAsANodesIsNone() throws Exception {
    Key posing = authority.person(Bearer.fresh("head", Set.of(Role.DIR)).subject());
    String fresh = OfficeWords.of(Key.pair().getPublic());
    assertThat(posing.bearer().orElseThrow().hasAuthority()).isTrue();

    try (TestOffice office = open()) {
      for (String[] words :
          List.of(
              new String[] {Clerk.LIST},
              new String[] {OfficeWords.RENEW, fresh},
              new String[] {Clerk.CREATE, "x", fresh},
              new String[] {Clerk.INVITE, "dir", "60"})) {
        assertThatThrownBy(() -> office.askDesk(Optional.of(posing), words))
            .hasMessageContaining("only accepts logins");
        assertThatThrownBy(() -> office.askClerk(posing, words))
            .hasMessageContaining("no reply from the certificate authority");
      }
      assertThat(office.byCertificate(posing).toString())
          .startsWith("CN=user.head,OU=client,OU=rw users:");
    }
  }

  @Test
  void skipsOnlyTheUsersContainerOfActiveDirectory() throws Exception {
    Key alice = authority.person("CN=alice,CN=Users,DC=example,DC=org");
    Key ambiguous = authority.person("CN=alice,CN=bob,DC=example,DC=org");
    try (TestOffice office = open()) {
      assertThat(TestOffice.name(office.byCertificate(alice))).isEqualTo("user.alice");
      assertThatThrownBy(() -> office.byCertificate(ambiguous)).hasMessageContaining("but has 2");
    }
  }

  private Key withAlternativeName(GeneralName name) throws Exception {
    return authority.issue(
        "CN=Full Name", Key.pair(), KeyPurposeId.id_kp_clientAuth, Duration.ofDays(1), name);
  }

  @Test
  void anAlternativeNameCanBeTheUser() throws Exception {
    ASN1ObjectIdentifier type = new ASN1ObjectIdentifier("1.3.6.1.4.1.311.20.2.3");
    OtherName principal = new OtherName(type, new DERUTF8String("alice@EXAMPLE.ORG"));
    Key alice = withAlternativeName(new GeneralName(GeneralName.otherName, principal));
    Key bob = withAlternativeName(new GeneralName(GeneralName.rfc822Name, "bob@example.org"));
    OtherName bare = new OtherName(type, new DERUTF8String("alice"));
    Key bareUpn = withAlternativeName(new GeneralName(GeneralName.otherName, bare));
    Key bareEmail = withAlternativeName(new GeneralName(GeneralName.rfc822Name, "bob"));
    try (TestOffice upn = open("certificate.name = upn, domain = example.org");
        TestOffice email = open("certificate.name = email, domain = example.org")) {
      assertThat(TestOffice.name(upn.byCertificate(alice))).isEqualTo("user.alice");
      assertThat(TestOffice.name(email.byCertificate(bob))).isEqualTo("user.bob");
      assertThatThrownBy(() -> upn.byCertificate(bob))
          .hasMessageContaining("one user principal name, but has 0");
      assertThatThrownBy(() -> upn.byCertificate(bareUpn)).hasMessageContaining("but has 0");
      assertThatThrownBy(() -> email.byCertificate(bareEmail)).hasMessageContaining("but has 0");
    }
  }
}
