package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds the previous release from git, and upgrades its three nodes and a mount while a program
 * uses the mount. {@code -Dtroupe.test.previous=DIR} names a checkout of it that is already built.
 * The output of each process stays in {@code target/upgrade-logs}.
 */
@EnabledIfSystemProperty(named = "troupe.test.full", matches = "true")
@RequiresMount
@RequiresTestPrerequisite(TestPrerequisite.GIT)
@LongTest
@StartsEarly
final class PreviousReleaseUpgradeTest {
  private static final String RELEASE = "fc4fa70c9e39373b3869c5b68adc82d0630ccf55";
  private static final int RELEASE_PROTOCOL = 21;
  private static final long BUILD_SECONDS = 1200;
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final int NODES = 3;

  private static Path previous = Path.of("");

  @TempDir Path dir;
  private final List<Integer> ports = new ArrayList<>();
  private final List<TroupeProcess> running = new CopyOnWriteArrayList<>();
  private final List<TroupeProcess> nodes = new ArrayList<>();
  private final AtomicInteger starts = new AtomicInteger();
  private Path logs = Path.of("");

  @BeforeAll
  static void buildPreviousRelease(@TempDir Path sources) {
    assumeFalse(TroupeProcess.JAR.isEmpty(), "no -Dtroupe.test.jar");
    assumeFalse(
        ShellRunner.attempt(sources, "(echo 6.9; uname -r) | sort -CV").status() != 0,
        "troupe remount needs Linux 6.9");
    String given = System.getProperty("troupe.test.previous", "");
    previous = given.isEmpty() ? sources : Path.of(given).toAbsolutePath();
    if (given.isEmpty()) {
      ShellRunner.run(Path.of(".."), "git archive -o '%s/all.tar' %s".formatted(sources, RELEASE));
      ShellRunner.run(
          sources, "tar -xf all.tar && mvn -q -B -Pquick -pl node -am package", BUILD_SECONDS);
    }
  }

  @BeforeEach
  void createLogDirectory(TestInfo test) throws IOException {
    Path parent = Files.createDirectories(Path.of("target/upgrade-logs").toAbsolutePath());
    logs = Files.createTempDirectory(parent, test.getTestMethod().orElseThrow().getName() + "-");
  }

  @AfterEach
  void stopAll() {
    TroupeProcess.detach(mountPoint());
    TroupeProcess.closeAll(running);
  }

  @Test
  void upgradesTheNodesAndThenTheMount() throws Exception {
    upgradeUnderLoad(
        load -> {
          upgradeNodes(load);
          upgradeMount(load);
        });
  }

  @Test
  void upgradesTheMountAndThenTheNodes() throws Exception {
    upgradeUnderLoad(
        load -> {
          upgradeMount(load);
          upgradeNodes(load);
        });
  }

  @Test
  void filesGrowOnlyWithoutOlderClientsWhichAreThenToldToUpgrade() throws Exception {
    upgradeUnderLoad(
        load -> {
          upgradeNodes(load);
          writeAt(1);
          assertThat(ShellRunner.run(mountPoint(), "tail -c 4 large")).contains("tail");

          upgradeMount(load);
          AtomicInteger round = new AtomicInteger(1);
          TestConditionPoller.holds(
              "the file has a second span",
              LIMIT,
              () -> {
                writeAt(round.incrementAndGet());
                return troupe("info " + mountPoint().resolve("large")).contains("spans");
              });
          assertThat(ShellRunner.run(mountPoint(), "tail -c 4 large")).contains("tail");

          assertThatAnOlderMountIsToldToUpgrade();
          Files.delete(mountPoint().resolve("large"));
        });
  }

  /** Writes at so many GiB with a client of this release. */
  private void writeAt(long gibibytes) {
    try (TroupeClient client = connect();
        TroupeVolume volume = ClientCalls.get(client.openVolume("v"));
        TroupeFile file =
            ClientCalls.get(gibibytes == 1 ? volume.create("/large") : volume.open("/large"))) {
      ClientCalls.get(file.write(StandardCharsets.UTF_8.encode("tail"), gibibytes << 30));
    }
  }

  private void assertThatAnOlderMountIsToldToUpgrade() throws IOException {
    Path older = Files.createDirectory(dir.resolve("older"));
    install(previous, "'%s'/node/target/troupe-node-*-all.jar".formatted(previous));
    try {
      start(
          "older",
          "Stop with",
          "mount v %s --node %s -Dtroupe.fuse.spare-process=false".formatted(older, address(0)));

      assertThat(ShellRunner.attempt(older, "tail -c 4 large").output())
          .contains("Operation not supported");
      assertThat(ShellRunner.attempt(older, "true > large").status()).isNotZero();
      assertThat(ShellRunner.run(mountPoint(), "tail -c 4 large")).contains("tail");
      TestConditionPoller.holds(
          "the MRC logs the cause", LIMIT, () -> outputs().contains("event=client-too-old"));
    } finally {
      TroupeProcess.detach(older);
      install(Path.of("..").toAbsolutePath(), "'" + TroupeProcess.JAR + "'");
    }
  }

  private interface Upgrade {
    void run(MountedFilesWorkload load) throws IOException;
  }

  private void upgradeUnderLoad(Upgrade upgrade) throws Exception {
    for (int n = 0; n < NODES; n++) {
      ports.add(FreePortFinder.find());
    }
    install(previous, "'%s'/node/target/troupe-node-*-all.jar".formatted(previous));
    IntStream.range(0, NODES)
        .mapToObj(n -> CompletableFuture.supplyAsync(() -> node(n), Thread::startVirtualThread))
        .toList()
        .forEach(node -> nodes.add(node.join()));
    troupe("mkvol v --replicas 3 --metadata-replicas 3 --node " + address(0));
    assertThat(protocol()).isEqualTo(RELEASE_PROTOCOL);
    Files.createDirectory(mountPoint());
    mount();

    MountedFilesWorkload load = new MountedFilesWorkload(mountPoint());
    try (load) {
      load.awaitProgress(LIMIT);
      install(Path.of("..").toAbsolutePath(), "'" + TroupeProcess.JAR + "'");
      upgrade.run(load);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "the upgrade failed; the processes printed (also in %s):%n%s".formatted(logs, outputs()),
          e);
    }

    // A new mount has nothing cached, so it shows what the nodes have stored.
    ShellRunner.run(dir, "umount " + mountPoint());
    mount();
    load.verifyAll();
    assertThat(outputs()).doesNotContain("SerializationException");
  }

  private void upgradeNodes(MountedFilesWorkload load) {
    for (int n = 0; n < NODES; n++) {
      assertThat(nodes.get(n).terminate()).isIn(0, 143);
      TroupeProcess upgraded = node(n);
      TestConditionPoller.holds(
          "the node has caught up", LIMIT, () -> upgraded.output().contains("has everything"));
      load.awaitProgress(LIMIT);
    }
    TestConditionPoller.holds(
        "the protocol is the newest", LIMIT, () -> protocol() == ProtocolVersions.NEWEST);
    load.awaitProgress(LIMIT);
  }

  private void upgradeMount(MountedFilesWorkload load) {
    assertThat(troupe("remount " + mountPoint())).contains("serves " + mountPoint());
    load.awaitProgress(LIMIT);
  }

  /** Replaces the launcher and the jar with new files, as a package manager does. */
  private void install(Path checkout, String jar) {
    ShellRunner.run(
        dir,
        """
        set -e
        mkdir -p bin lib
        cp '%s/bin/troupe' new && mv new bin/troupe
        cp %s new && mv new lib/troupe-node-installed-all.jar
        """
            .formatted(checkout, jar));
  }

  private TroupeProcess node(int number) {
    String seeds =
        IntStream.range(0, NODES)
            .mapToObj(n -> " --seed " + address(n))
            .collect(Collectors.joining());
    return start(
        "node" + number,
        "is running with",
        "node --roles dir,mrc,osd --data %s --host 127.0.0.1 --port %d%s"
                .formatted(dir.resolve("node" + number), ports.get(number), seeds)
            + " -Dtroupe.directory.replicas=3 -Dtroupe.node.join-timeout=3m");
  }

  private void mount() {
    start(
        "mount",
        "Stop with",
        "mount v %s --node %s -Dtroupe.gateway.hard=true -Dtroupe.fuse.spare-process=false"
            .formatted(mountPoint(), address(0)));
  }

  private TroupeClient connect() {
    Map<String, String> keys = Map.of("troupe.tls.local-nodes", dir + "/config/troupe/nodes");
    Config config = ConfigurationLoader.load(Optional.empty(), keys, ConfigFactory.empty());
    return TroupeClient.connect(address(0), config);
  }

  private int protocol() {
    try (TroupeClient client = connect()) {
      return ClientCalls.get(client.status()).protocol();
    }
  }

  private TroupeProcess start(String name, String readyMark, String arguments) {
    Path log = logs.resolve(starts.incrementAndGet() + "-" + name + ".log");
    try {
      TroupeProcess process = TroupeProcess.start(readyMark, commandLine(arguments), log);
      running.add(process);
      return process;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String troupe(String arguments) {
    return ShellRunner.run(dir, commandLine(arguments));
  }

  private String commandLine(String arguments) {
    return ("env TROUPE_JAVA_HOME=%1$s TROUPE_JAVA_OPTS=-XX:TieredStopAtLevel=1 TROUPE_HEAP=512m"
            + " XDG_CONFIG_HOME=%2$s/config %2$s/bin/troupe %3$s")
        .formatted(System.getProperty("java.home"), dir, arguments);
  }

  private Path mountPoint() {
    return dir.resolve("mount");
  }

  private String address(int node) {
    return "127.0.0.1:" + ports.get(node);
  }

  private String outputs() {
    return running.stream().map(TroupeProcess::output).collect(Collectors.joining("\n\n"));
  }
}
