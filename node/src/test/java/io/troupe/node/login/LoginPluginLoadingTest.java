package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.plugins.PluginLoader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class LoginPluginLoadingTest {
  private static final String SOURCE =
      """
      import com.typesafe.config.Config;
      import io.troupe.node.login.*;
      import java.util.*;

      public class Own {
        public static class Who implements Authentication {
          public String name() { return "own"; }
          public Check open(Config config) {
            return (proof, now) ->
                proof instanceof Proof.Token t ? new Verdict.Proven(t.text()) : new Verdict.OtherKind();
          }
        }

        public static class Numbers implements UserMapping {
          public String name() { return "own"; }
          public Accounts open(Config config) {
            return user -> Optional.of(new UserIds(4000 + user.length(), 100, List.of()));
          }
        }
      }
      """;

  @TempDir Path dir;

  private void writeJar(Map<String, byte[]> files) throws IOException {
    writeJar(dir.resolve("own.jar"), files);
  }

  private static void writeJar(Path path, Map<String, byte[]> files) throws IOException {
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(path))) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        jar.putNextEntry(new JarEntry(file.getKey()));
        jar.write(file.getValue());
      }
    }
  }

  private static Map<String, byte[]> services() {
    return Map.of(
        "META-INF/services/" + Authentication.class.getName(),
            "Own$Who".getBytes(StandardCharsets.UTF_8),
        "META-INF/services/" + UserMapping.class.getName(),
            "Own$Numbers".getBytes(StandardCharsets.UTF_8));
  }

  private static void assertRefused(String settings, String why) {
    assertThatThrownBy(() -> Plugins.open(LoginServerFixture.config(settings)))
        .hasMessageContaining(why);
  }

  private Map<String, byte[]> compile(String text) throws IOException {
    Path source = Files.writeString(dir.resolve("Own.java"), text);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-proc:none",
                    "-cp",
                    System.getProperty("java.class.path"),
                    source.toString()))
        .isZero();
    Map<String, byte[]> files = new HashMap<>(services());
    for (String name : List.of("Own.class", "Own$Who.class", "Own$Numbers.class")) {
      files.put(name, Files.readAllBytes(dir.resolve(name)));
    }
    return files;
  }

  @Test
  void toleratesTheJarsThatEarlierReleasesDid() throws IOException {
    Map<String, byte[]> files = compile(SOURCE.replaceFirst("\"own\"", "\"ldap\""));
    files.put(
        "META-INF/services/" + UserMapping.class.getName(),
        ("Own$Numbers\n"
                + ServiceLoader.load(UserMapping.class).stream()
                    .map(p -> p.type().getName())
                    .collect(Collectors.joining("\n")))
            .getBytes(StandardCharsets.UTF_8));
    writeJar(files);
    Files.copy(dir.resolve("own.jar"), dir.resolve("own-old.jar"));
    Files.writeString(dir.resolve("damaged.jar"), "not a jar");
    String plugins = "plugins = \"%s\", ".formatted(dir);

    assertThat(
            Plugins.open(LoginServerFixture.config(plugins + "mapping = own"))
                .accounts()
                .of("alice")
                .orElseThrow()
                .uid())
        .isEqualTo(4005);
    Plugins.open(LoginServerFixture.config(plugins + "mapping = system"));
    assertRefused(plugins + "authentication = ldap", "'ldap' is already defined");
  }

  @Test
  void findsPluginsThroughTheClassPathOfAManifest() throws IOException {
    Map<String, byte[]> files = compile(SOURCE);
    Path classes = dir.resolve("classes");
    for (String name :
        List.of("Own$Who.class", "META-INF/services/" + Authentication.class.getName())) {
      Files.createDirectories(classes.resolve(name).getParent());
      Files.write(classes.resolve(name), files.remove(name));
    }
    writeJar(dir.resolve("c++ lib.jar"), files);
    Path plugins = Files.createDirectory(dir.resolve("plugins"));
    writeJar(
        plugins.resolve("pointer.jar"),
        Map.of(
            "META-INF/MANIFEST.MF",
            "Manifest-Version: 1.0\nClass-Path: ../absent.jar ../c++%20lib.jar ../classes/\n"
                .getBytes(StandardCharsets.UTF_8)));
    Config config =
        LoginServerFixture.config(
            "authentication = own, mapping = own, plugins = \"%s\"".formatted(plugins));

    NodePlugins loaded = NodePlugins.load(config, true);

    assertThat(loaded.openLogins(config).accounts().of("alice").orElseThrow().uid())
        .isEqualTo(4005);
    assertThat(loaded.loaded())
        .filteredOn(plugin -> !plugin.isBuiltIn())
        .extracting(LoadedPolicy::hash)
        .hasSize(2)
        .doesNotHaveDuplicates();
  }

  @Test
  void loadsCustomPluginByName() throws IOException {
    writeJar(compile(SOURCE));

    try (LoginServerFixture server =
        new LoginServerFixture(
            "authentication = own, mapping = own, plugins = \"%s\"".formatted(dir))) {
      assertThat(LoginServerFixture.grant(server.byToken("alice"))).contains("users:500:4005");
    }
  }

  @Test
  void aFaultyPluginRefusesLoginsAndIsListed() throws IOException {
    Path source =
        Files.writeString(
            dir.resolve("Own.java"),
            SOURCE
                .replace(
                    "new Verdict.Proven(t.text())", "new Verdict.Proven(t.text().substring(3))")
                .replace("Optional.of(new UserIds(4000 + user.length(), 100, List.of()))", "null"));
    Files.setPosixFilePermissions(source, PosixFilePermissions.fromString("rw-------"));
    Config config =
        LoginServerFixture.config("authentication = own, mapping = own")
            .withValue(PluginLoader.SETTING, ConfigValueFactory.fromAnyRef(dir.toString()));
    NodePlugins plugins = NodePlugins.load(config, true);

    try (LoginServerFixture server =
        new LoginServerFixture(
            plugins.openLogins(config), "", new ClusterKeyFixture(), Duration.ZERO)) {
      for (String token : List.of("x", "of-alice")) {
        assertThatThrownBy(() -> server.byToken(token))
            .hasMessageContaining("cannot verify logins");
      }
    }

    assertThat(plugins.registry().list().stream().flatMap(status -> status.fault().stream()))
        .containsExactly(
            "threw java.lang.StringIndexOutOfBoundsException at Own.java:10", "returned null");
  }

  @Test
  void reportsAJarWithMissingClasses() throws IOException {
    writeJar(services());

    assertRefused(
        "authentication = own, plugins = \"%s\"".formatted(dir), "cannot load a login plug-in");
  }

  @Test
  void reportsInvalidSettingsAtStartup() {
    String ldap = "authentication = ldap, ldap.base = \"dc=org\", ldap.url = ";

    assertThat(LoginSettings.of(LoginServerFixture.config("")).isOn()).isFalse();
    assertRefused(
        "authentication = kerberos",
        "no plug-in is named 'kerberos'; available: certificate, ldap, openid");
    assertRefused("mapping = nis", "available: ldap, system");
    assertRefused("plugins = \"%s/none\"".formatted(dir), "is not a directory");
    assertRefused("authentication = ldap", "troupe.login.ldap.url must be set");
    assertRefused(ldap + "\"ldap://ldap.invalid\"", "must be ldaps://HOST");
    assertRefused(ldap + "\"ldap://127.0.0.1.invalid\"", "must be ldaps://HOST");
    assertRefused(ldap + "\"ldap://localhost ldap://ldap.invalid\"", "is not a URL");
    assertRefused(ldap + "\"ldap://[::1]/dc=org\"", "must end after the host and port");
    assertRefused(ldap + "\"ldap://localhost\", ldap.base = org", "base must be a name");
    assertRefused(
        ldap + "\"ldap://localhost\", ldap.bind-dn = \"cn=x\"", "password-file must be set");
    assertRefused(
        "authentication = openid, openid.issuer = \"http://id.invalid\"", "must be https://HOST");
    assertRefused(
        "authentication = openid, openid.issuer = \"https://id.invalid\"", "audience must be set");
    assertRefused(
        "authentication = certificate, certificate.authorities = \"%s/none\"".formatted(dir),
        "cannot read the CA certificates");
    assertRefused("domain = \"@example.org\"", "domain must be one domain");
    String local = ldap + "\"ldap://localhost\", ldap.";
    assertRefused(local + "user-attribute = \"uid=\"", "user-attribute must be an attribute name");
    for (String filter : List.of("a=b", "(a=b", "(a=b)(c=d)", "(a={2})")) {
      assertRefused(local + "user-filter = \"" + filter + "\"", "user-filter must be one filter");
    }
    assertRefused(
        local + "group-filter = \"(cn=staff)\"", "group-filter must be one filter with {0}");
    assertRefused(
        "authentication = certificate, certificate.name = dn", "must be cn, upn or email");
    for (String wrong : List.of("lowest-uid = 0", "lifetime = 31d", "port = 65536")) {
      assertThatThrownBy(() -> SettingsSection.LOGIN.check(LoginServerFixture.config(wrong)))
          .hasMessageStartingWith("troupe.login." + wrong.split(" ", -1)[0] + " must be");
    }
  }

  @Test
  void aProgramCanPassTheFormerNameOfTheBindDn() {
    Config config =
        LoginServerFixture.config(
                """
                authentication = ldap
                ldap { url = "ldap://localhost", base = "dc=org", search-as = "cn=x" }
                """)
            .withoutPath("troupe.login.ldap.bind-dn");

    assertThatThrownBy(() -> Plugins.open(config))
        .hasMessageContaining("password-file must be set");
  }

  @Test
  void systemMappingMatchesOnlyExactNames() throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/getent")), "needs getent");
    UserMapping.Accounts system = Plugins.open(LoginServerFixture.config("")).accounts();

    assertThat(system.of("root").orElseThrow().uid()).isZero();
    assertThat(system.of("root").orElseThrow().groups()).contains(0);
    for (String none : List.of("0", "Root", "root ", "--help", "-s", "root:x", "no such user")) {
      assertThat(system.of(none)).isEmpty();
    }
  }
}
