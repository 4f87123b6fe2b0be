package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RequiresTestPrerequisite(TestPrerequisite.SLAPD)
final class LdapLoginTest {
  private static final String WRONG_CREDENTIALS = "wrong user name or password";
  private static final String UNAVAILABLE = "cannot verify logins";

  private final ExternalCaFixture authority = new ExternalCaFixture();
  private Optional<OpenLdapServerFixture> slapd = Optional.empty();
  private String settings = "";
  private String trustSetting = "";

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    slapd = Optional.of(new OpenLdapServerFixture(dir, authority));
    settings =
        """
        authentication = ldap, mapping = ldap
        ldap { url = "ldap://127.0.0.1:%d", base = "dc=example,dc=org" }
        ldap { bind-dn = "cn=troupe,dc=example,dc=org", password-file = "%s" }
        """
            .formatted(
                slapd.get().plainPort, Files.writeString(dir.resolve("password"), "of the node\n"));
    trustSetting =
        "server-authorities = \"%s\"\n".formatted(authority.writeTo(dir.resolve("ca.pem")));
  }

  @AfterAll
  void tearDown() {
    slapd.ifPresent(OpenLdapServerFixture::close);
  }

  @Test
  void loginMapsUserIdsWithoutTheRootGroup() throws IOException {
    try (LoginServerFixture server = new LoginServerFixture(settings)) {
      assertThat(LoginServerFixture.grant(server.byPassword("alice", "secret of alice")))
          .isEqualTo("rw users:500:2001/0:2001 groups:500:3000/500:50/0:3000 login");
    }
  }

  @Test
  void wrongPasswordAndUnknownUserGiveTheSameError() throws IOException {
    try (LoginServerFixture server = new LoginServerFixture(settings)) {
      assertThatThrownBy(() -> server.byPassword("alice", "secret of bob"))
          .hasMessage(WRONG_CREDENTIALS);
      assertThatThrownBy(() -> server.byPassword("carol", "secret of carol"))
          .hasMessage(WRONG_CREDENTIALS);
      assertThatThrownBy(() -> server.byPassword("alice", "")).hasMessage(WRONG_CREDENTIALS);
    }
  }

  @Test
  void pluginRejectsEmptyPasswordThatServerWouldAccept() throws IOException {
    Authentication.Check check =
        Plugins.open(LoginServerFixture.config(settings)).checks().getFirst();

    assertThat(check.of(new Proof.Password("alice", ""), Instant.now()))
        .isInstanceOf(Verdict.Refused.class);
  }

  @Test
  void userNameIsEscapedAndMatchedExactly() throws IOException {
    try (LoginServerFixture server = new LoginServerFixture(settings)) {
      for (String name :
          List.of(
              "*",
              "ali*",
              "alice)(uid=*",
              "alice\\",
              "\\61lice",
              "Alice",
              "alice ",
              "alice\0",
              "{0}")) {
        assertThatThrownBy(() -> server.byPassword(name, "secret of alice"))
            .hasMessage(WRONG_CREDENTIALS);
      }
      assertThat(LoginServerFixture.grant(server.byPassword("a*(b)\\", "secret of a*(b)\\")))
          .contains("users:500:2003");
    }
  }

  @Test
  void refusesMissingAmbiguousAndRootAccounts() throws IOException {
    try (LoginServerFixture server = new LoginServerFixture(settings)) {
      assertThatThrownBy(() -> server.byPassword("guest", "secret of guest"))
          .hasMessage("guest has no account in this cluster");
      assertThatThrownBy(() -> server.byPassword("twin", "secret of twin"))
          .hasMessageContaining(UNAVAILABLE);
      assertThatThrownBy(() -> server.byPassword("admin", "secret of admin"))
          .hasMessage("admin has uid 0, but logins require at least uid 1000");
    }
  }

  @Test
  void searchesAnonymouslyWithoutABindDn() throws IOException {
    try (LoginServerFixture server =
        new LoginServerFixture(
            settings + "ldap { bind-dn = \"\", base = \"ou=open,dc=example,dc=org\" }")) {
      assertThat(LoginServerFixture.name(server.byPassword("bob", "secret of bob")))
          .isEqualTo("user.bob");
    }
  }

  @Test
  void verifiesServerCertificateAndHostName() throws IOException {
    String url = "ldap.url = \"ldaps://%s:" + slapd.orElseThrow().tlsPort + "\"";
    try (LoginServerFixture right =
            new LoginServerFixture(settings + trustSetting + url.replace("%s", "127.0.0.1"));
        LoginServerFixture otherName =
            new LoginServerFixture(settings + trustSetting + url.replace("%s", "localhost"));
        LoginServerFixture otherAuthority =
            new LoginServerFixture(settings + url.replace("%s", "127.0.0.1"))) {
      assertThat(LoginServerFixture.name(right.byPassword("bob", "secret of bob")))
          .isEqualTo("user.bob");
      assertThatThrownBy(() -> otherName.byPassword("bob", "secret of bob"))
          .hasMessageContaining(UNAVAILABLE);
      assertThatThrownBy(() -> otherAuthority.byPassword("bob", "secret of bob"))
          .hasMessageContaining(UNAVAILABLE);
    }
  }

  @Test
  void timesOutOnAnUnresponsiveServer() throws IOException {
    try (ServerSocket mute = OpenLdapServerFixture.free();
        LoginServerFixture server =
            new LoginServerFixture(
                settings + "ldap.url = \"ldap://127.0.0.1:%d\"".formatted(mute.getLocalPort()))) {
      assertThatThrownBy(() -> server.byPassword("alice", "secret of alice"))
          .hasMessageContaining(UNAVAILABLE);
    }
  }

  private Plugins plugins(String more) throws IOException {
    return Plugins.open(LoginServerFixture.config(settings + more));
  }

  private static Verdict authenticate(Plugins plugins, String user, Instant now)
      throws IOException {
    return plugins.checks().getFirst().of(new Proof.Password(user, "secret of " + user), now);
  }

  @Test
  void findsAFreeIpaUserOnceAndItsGroupsByDn() throws IOException {
    Plugins ipa = plugins("");

    assertThat(authenticate(ipa, "ipa", Instant.now())).isEqualTo(new Verdict.Proven("ipa"));
    assertThat(ipa.accounts().of("ipa")).contains(new UserIds(2006, 3000, List.of(70)));
  }

  @Test
  void aCompatEntryWithAnotherUidIsNotACopy() {
    assertThatThrownBy(() -> authenticate(plugins(""), "clash", Instant.now()))
        .hasMessageContaining("has 2 entries");
  }

  @Test
  void findsAnActiveDirectoryUser() throws IOException {
    Plugins ad = plugins("ldap { user-attribute = sAMAccountName, user-filter = \"(sn=*)\" }");

    assertThat(authenticate(ad, "dana", Instant.now())).isEqualTo(new Verdict.Proven("dana"));
    assertThat(ad.accounts().of("dana")).contains(new UserIds(2007, 3000, List.of(80)));
    assertThat(ad.accounts().of("Dana")).isEmpty();
  }

  @Test
  void filtersExcludeUsersWithTheirCopiesAndGroups() throws IOException {
    Plugins users = plugins("ldap.user-filter = \"(!(cn=ipa))\"");
    Plugins groups = plugins("ldap.group-filter = \"(&(cn=staff)(memberUid={0}))\"");

    assertThat(authenticate(users, "ipa", Instant.now())).isInstanceOf(Verdict.Refused.class);
    assertThat(users.accounts().of("ipa")).isEmpty();
    assertThat(groups.accounts().of("bob")).contains(new UserIds(2002, 3000, List.of(50)));
  }

  @Test
  void refusesAnAccountFromTheDayItExpires() throws IOException {
    Plugins ldap = plugins("");
    Instant end = Instant.parse("1970-01-11T00:00:00Z");

    assertThat(authenticate(ldap, "former", end.minusSeconds(1)))
        .isInstanceOf(Verdict.Proven.class);
    assertThat(authenticate(ldap, "former", end)).isInstanceOf(Verdict.Refused.class);
    assertThat(authenticate(ldap, "permanent", end)).isInstanceOf(Verdict.Proven.class);
    assertThat(ldap.accounts().of("former")).isEmpty();
  }

  @Test
  void theDomainDoesNotMergeTwoEntries() throws IOException {
    Plugins ldap = plugins("domain = example.org");

    for (String user : List.of("bob", "bob@example.org")) {
      assertThat(authenticate(ldap, user, Instant.now())).isEqualTo(new Verdict.Proven(user));
    }
  }
}
