package io.troupe.node.cli.plugins;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.AccessOperation;
import io.troupe.actors.policy.AccessRequest;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PlacementPolicy;
import io.troupe.actors.policy.Policy;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.NodePlugins;
import io.troupe.node.login.Proof;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.UserMapping;
import io.troupe.node.login.Verdict;
import io.troupe.node.plugins.PluginLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loads the directory {@code examples/plugins} and the manual's example as a node does, and runs
 * each plug-in.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PluginExamplesTest {
  private static final Path EXAMPLES = Path.of("../examples/plugins");
  private static final int MAX_LINES = 30;
  private static final OsdInfo FULL_SSD = osd("ssd", 10);
  private static final OsdInfo EMPTY_HDD = osd("hdd", 90);

  private Config config;
  private NodePlugins plugins;

  @BeforeAll
  void load(@TempDir Path dir) throws IOException {
    // A checkout may be group-writable, which the loader refuses.
    for (Path example : examples()) {
      write(dir.resolve(example.getFileName()), Files.readString(example));
    }
    write(
        dir.resolve("NoPrograms.java"),
        Files.readString(Path.of("../docs/plugins.md")).split("```(java)?", -1)[1]);
    config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(PluginLoader.SETTING, dir.toString()),
            ConfigFactory.parseString(
                """
   troupe.plugin-timeout = 1m
   troupe.login { authentication = token-login, mapping = student-numbers }
   token-login.s00042 = "secret"
   """));
    plugins = NodePlugins.load(config, true);
  }

  private static void write(Path file, String text) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(file, text), PosixFilePermissions.fromString("rw-------"));
  }

  private static List<Path> examples() throws IOException {
    try (Stream<Path> files = Files.list(EXAMPLES)) {
      return files.toList();
    }
  }

  private static OsdInfo osd(String disk, long freeBytes) {
    return new OsdInfo(
        new NodeId(UUID.randomUUID()), disk, "", Map.of("disk", disk), 100, freeBytes, 0, true);
  }

  private <P extends Policy, T> T ask(Class<P> type, String name, Function<P, T> question) {
    return plugins
        .registry()
        .find(type, name)
        .orElseThrow()
        .call(question, answer -> Optional.empty())
        .orElseThrow();
  }

  private boolean permits(String policy, String key, AccessOperation operation, String name) {
    Attributes directory =
        new Attributes(
            1,
            FileType.DIRECTORY.bits(),
            2,
            0,
            0,
            0,
            0,
            0,
            FileTime.EPOCH,
            FileTime.EPOCH,
            FileTime.EPOCH);
    return ask(
        AuthorizationPolicy.class,
        policy,
        p ->
            p.permits(
                new AccessRequest(
                    "home", key, OptionalInt.empty(), operation, directory, name, 0)));
  }

  @Test
  void eachKindHasOneShortExample() throws IOException {
    assertThat(plugins.loaded())
        .filteredOn(p -> Files.exists(EXAMPLES.resolve(p.source())))
        .extracting(LoadedPolicy::kind)
        .containsExactlyInAnyOrder(PolicyKind.values());
    for (Path example : examples()) {
      assertThat(Files.readAllLines(example)).as("%s", example).hasSizeLessThanOrEqualTo(MAX_LINES);
    }
  }

  @Test
  void tokenLoginAcceptsOnlyConfiguredTokens() throws IOException {
    Authentication.Check check = plugins.openLogins(config).checks().getFirst();

    assertThat(check.of(new Proof.Token("secret"), Instant.EPOCH))
        .isEqualTo(new Verdict.Proven("s00042"));
    assertThat(check.of(new Proof.Token("guess"), Instant.EPOCH))
        .isInstanceOf(Verdict.Refused.class);
    assertThat(check.of(new Proof.Password("s00042", "secret"), Instant.EPOCH))
        .isInstanceOf(Verdict.OtherKind.class);
  }

  @Test
  void studentNumbersBecomeUids() throws IOException {
    UserMapping.Accounts accounts = plugins.openLogins(config).accounts();

    assertThat(accounts.of("s00042")).contains(new UserIds(100_042, 500, List.of()));
    assertThat(accounts.of("root")).isEmpty();
  }

  @Test
  void onlyTheArchivistDeletes() {
    assertThat(permits("no-delete", "laptop", AccessOperation.DELETE, "paper.tex")).isFalse();
    assertThat(permits("no-delete", "laptop", AccessOperation.DELETE, "paper.tmp")).isTrue();
    assertThat(permits("no-delete", "laptop", AccessOperation.CREATE, "paper.tex")).isTrue();
    assertThat(permits("no-delete", "archivist", AccessOperation.DELETE, "paper.tex")).isTrue();
  }

  @Test
  void theManualsExampleRefusesPrograms() {
    assertThat(permits("no-programs", "laptop", AccessOperation.CREATE, "a.exe")).isFalse();
    assertThat(permits("no-programs", "laptop", AccessOperation.CREATE, "a.txt")).isTrue();
  }

  @Test
  void theLeastUsedOsdWeighsMost() {
    Map<OsdInfo, Double> weights =
        ask(PlacementPolicy.class, "least-used", p -> p.weigh(List.of(FULL_SSD, EMPTY_HDD), ""));

    assertThat(weights.getOrDefault(FULL_SSD, 0.0))
        .isPositive()
        .isLessThan(weights.getOrDefault(EMPTY_HDD, 0.0));
  }

  @Test
  void theSsdServesReads() {
    ReplicaSelectionPolicy.Read read =
        new ReplicaSelectionPolicy.Read(1 << 20, Optional.empty(), false, 0);
    OsdInfo chosen =
        ask(
            ReplicaSelectionPolicy.class,
            "prefer-ssd",
            p -> p.select(read, List.of(EMPTY_HDD, FULL_SSD), ""));

    assertThat(chosen).isEqualTo(FULL_SSD);
  }
}
