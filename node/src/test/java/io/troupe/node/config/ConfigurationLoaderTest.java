package io.troupe.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConfigurationLoaderTest {
  @TempDir Path dir;

  private static Config load(Optional<Path> file, Map<String, String> keys) {
    return ConfigurationLoader.load(file, keys, ConfigFactory.empty());
  }

  private Path file(String text) throws IOException {
    return Files.writeString(dir.resolve("t.conf"), text);
  }

  @Test
  void hasTheDocumentedDefaults() {
    assertThat(load(Optional.empty(), Map.of()).getInt("troupe.node.port")).isEqualTo(2551);
  }

  @Test
  void aKeyOfTheCommandLineWinsOverTheFile() throws IOException {
    Config c =
        load(
            Optional.of(file("troupe { node.port = 1000, directory.offline-after = 9s }")),
            Map.of("troupe.node.port", "2000"));

    assertThat(c.getInt("troupe.node.port")).isEqualTo(2000);
    assertThat(c.getDuration("troupe.directory.offline-after")).hasSeconds(9);
  }

  /** A formerly documented setting keeps working, and is validated like any other. */
  @Test
  void internalSettingIsStillApplied() throws IOException {
    Path f = file("troupe.mrc.max-batch = 7");

    assertThat(load(Optional.of(f), Map.of()).getInt("troupe.mrc.max-batch")).isEqualTo(7);
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.mrc.max-batch", "few")))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("troupe.mrc.max-batch")
        .hasMessageContaining("must be a number");
  }

  @Test
  void anUnknownKeyIsNamedWithItsLineAndItsNeighbours() throws IOException {
    Path f = file("troupe {\n node {\n  prot = 1\n }\n}\n");

    assertThatThrownBy(() -> load(Optional.of(f), Map.of()))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("unknown key troupe.node.prot")
        .hasMessageContaining("line 3")
        .hasMessageContaining("port");
  }

  @Test
  void aValueOfAnotherTypeIsAnError() {
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.node.port", "soon")))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("troupe.node.port")
        .hasMessageContaining("must be a number");
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.directory.offline-after", "x")))
        .hasMessageContaining("must be a duration");
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.directory.offline-after", "3")))
        .hasMessageContaining("must be a duration");
  }

  @Test
  void zeroDurationNeedsNoUnit() {
    var config = load(Optional.empty(), Map.of("troupe.directory.balance-interval", "0"));

    assertThat(config.getDuration("troupe.directory.balance-interval")).isZero();
  }

  @Test
  void sizeMayBeZero() {
    Config c = load(Optional.empty(), Map.of("troupe.gateway.unsynced-memory", "0"));

    assertThat(c.getBytes("troupe.gateway.unsynced-memory")).isZero();
  }

  @Test
  void aNumberBelowZeroIsAnError() {
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.osd.max-active", "-5")))
        .hasMessageContaining("troupe.osd.max-active")
        .hasMessageContaining("0 or more");
  }

  @Test
  void typoInTopLevelKeyIsAnError() throws IOException {
    Path f = file("trupe.node.port = 1");
    assertThatThrownBy(() -> load(Optional.of(f), Map.of()))
        .hasMessageContaining("did you mean troupe?");
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("peko.loglevel", "DEBUG")))
        .hasMessageContaining("did you mean pekko?");

    // A variable defined by the file.
    Path own = file("level = DEBUG, pekko.loglevel = ${level}");
    assertThat(load(Optional.of(own), Map.of()).getString("pekko.loglevel")).isEqualTo("DEBUG");
  }

  @Test
  void aFileInUtf16IsAnError() throws IOException {
    Path f = Files.writeString(dir.resolve("t.conf"), "troupe.node.port = 1", UTF_16);

    assertThatThrownBy(() -> load(Optional.of(f), Map.of()))
        .hasMessageContaining("save it as UTF-8");
  }

  @Test
  void aSectionCannotBecomeAValue() {
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.node", "7")))
        .hasMessageContaining("troupe.node")
        .hasMessageContaining("must be an object");
  }

  @Test
  void pekkosKeysArePassedThrough() {
    Config c = load(Optional.empty(), Map.of("pekko.loglevel", "DEBUG"));

    assertThat(c.getString("pekko.loglevel")).isEqualTo("DEBUG");
  }

  @Test
  void missingFileIsAnError() {
    Path missing = dir.resolve("missing.conf");

    assertThatThrownBy(() -> load(Optional.of(missing), Map.of()))
        .hasMessageContaining(missing.toString());
  }

  @ParameterizedTest
  @CsvSource({
    "directory.replicas, 3, did you mean troupe.directory.replicas?",
    "mrc.max-batch, 3, did you mean troupe.mrc.max-batch?",
    "troupe.directory.forget-after, 1M, must be a duration",
    "TROUPE.node.zone, a, did you mean troupe?",
    "troupe.node.zone, “rack1”, use plain double quotes",
  })
  void rejectsSettingsThatWouldBeIgnoredOrMisread(String key, String value, String why)
      throws IOException {
    Path f = file(key + " = " + value);

    assertThatThrownBy(() -> load(Optional.of(f), Map.of())).hasMessageContaining(why);
    assertThatThrownBy(() -> load(Optional.empty(), Map.of(key, value))).hasMessageContaining(why);
  }

  @Test
  void aVariableMayComeFromTheCommandLine() throws IOException {
    Path f = file("pekko.loglevel = ${node.zone}");

    Config config = load(Optional.of(f), Map.of("node.zone", "DEBUG"));

    assertThat(config.getString("pekko.loglevel")).isEqualTo("DEBUG");
  }

  @Test
  void acceptsValidInputThatResemblesAMistake() throws IOException {
    Path f = file("port = 80, login.theme = dark, troupe.node.zone = 't-Zand\r # comment");

    assertThat(load(Optional.of(f), Map.of()).getString("troupe.node.zone")).isEqualTo("'t-Zand");
  }

  @Test
  void aVariableMayBeNamedLikeASetting() throws IOException {
    Path f = file("node.zone = DEBUG, pekko.loglevel = ${node.zone}, troupe.node.port = 1");

    assertThat(load(Optional.of(f), Map.of()).getString("pekko.loglevel")).isEqualTo("DEBUG");
  }

  @ParameterizedTest
  @CsvSource({
    "troupe.osd.reserve, 1gib, 1GiB",
    "troupe.osd.reserve, 256 KB, 256kB",
    "troupe.osd.replace-after, 10min, 10m",
    "troupe.osd.replace-after, 10 Seconds, 10 seconds",
    "troupe.fuse.defer, False, false",
    "troupe.osd.share-reads, OFF, off",
    "troupe.node.zone, NO, NO",
  })
  void acceptsCommonSpellings(String key, String typed, String meant) throws IOException {
    Path f = file(key + " = " + typed);

    Config config = load(Optional.of(f), Map.of());

    assertThat(config.getString(key)).isEqualTo(meant);
    assertThat(SettingOrigin.of(config.getValue(key))).isEqualTo(f + " line 1");
  }

  @ParameterizedTest
  @CsvSource({
    "troupe.tls.office, troupe.tls.ca-address, head",
    "troupe.login.ldap.search-as, troupe.login.ldap.bind-dn, alice",
    "troupe.node.begin-after, troupe.node.bootstrap-delay, 7s",
    "troupe.node.give-up, troupe.node.accept-data-loss, 3f2a",
    "troupe.mrc.claim-timeout, troupe.mrc.eviction-timeout, 9s",
    "troupe.osd.heal-share, troupe.osd.heal-time-percent, 50",
    "troupe.osd.share-reads, troupe.osd.balance-reads, off",
    "troupe.fuse.defer, troupe.fuse.metadata-write-back, false",
    "troupe.fuse.second-root, troupe.fuse.bind-mount-root, false",
  })
  void aRenamedSettingHasBothNames(String alias, String name, String value) throws IOException {
    Path f = file(alias + " = " + value);

    Config fromFile = load(Optional.of(f), Map.of());

    assertThat(fromFile.getString(name)).isEqualTo(value);
    assertThat(SettingOrigin.of(fromFile.getValue(name))).isEqualTo(f + " line 1");
    assertThat(load(Optional.empty(), Map.of(alias, value)).getString(name)).isEqualTo(value);
    assertThat(load(Optional.empty(), Map.of(name, value)).getString(alias)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource({"heal-share, heal-time-percent", "heal-time-percent, heal-share"})
  void theCommandLineWinsUnderEitherName(String inFile, String inOption) throws IOException {
    Path f = file("troupe.osd." + inFile + " = 50");

    Config config = load(Optional.of(f), Map.of("troupe.osd." + inOption, "25"));

    assertThat(config.getInt("troupe.osd.heal-time-percent")).isEqualTo(25);
  }

  @ParameterizedTest
  @CsvSource({"25, 60, 60", "50, 25, 50", "50, 60, 60"})
  void inOneFileTheNewNameWinsUnlessItHasTheDefault(int oldValue, int newValue, int expected)
      throws IOException {
    String text =
        "troupe.osd { heal-share = %d, heal-time-percent = %d }".formatted(oldValue, newValue);

    Config config = load(Optional.of(file(text)), Map.of());

    assertThat(config.getInt("troupe.osd.heal-time-percent")).isEqualTo(expected);
    assertThat(config.getInt("troupe.osd.heal-share")).isEqualTo(expected);
  }

  @Test
  void anAliasIsValidatedButNotSuggested() {
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.osd.heal-share", "half")))
        .hasMessageContaining("troupe.osd.heal-share in the command line must be a number");
    assertThatThrownBy(() -> load(Optional.empty(), Map.of("troupe.osd.heal", "50")))
        .hasMessageContaining("heal-time-percent")
        .hasMessageNotContaining("heal-share");
  }

  @Test
  void anAddressNeedsQuotes() throws IOException {
    Path f = file("troupe.node.metrics = 127.0.0.1:9464");

    assertThatThrownBy(() -> load(Optional.of(f), Map.of()))
        .hasMessageEndingWith("put a value that contains a colon in double quotes");
  }

  @Test
  void refusesCrLineEnds() throws IOException {
    Path f = file("# comment\r\n\r\ntroupe.node.port = 1\r\n");
    assertThat(load(Optional.of(f), Map.of()).getInt("troupe.node.port")).isOne();

    Files.writeString(f, "# comment\rtroupe.node.port = 1\r");
    assertThatThrownBy(() -> load(Optional.of(f), Map.of())).hasMessageContaining("CR line ends");
  }

  @Test
  void acceptsLatin1OnlyInComments() throws IOException {
    Path f = dir.resolve("t.conf");
    Files.writeString(f, "troupe.node.port = 1 # München", ISO_8859_1);
    assertThat(load(Optional.of(f), Map.of()).getInt("troupe.node.port")).isOne();

    Files.writeString(f, "troupe.node.zone = München", ISO_8859_1);
    assertThatThrownBy(() -> load(Optional.of(f), Map.of())).hasMessageContaining("not UTF-8");
  }
}
