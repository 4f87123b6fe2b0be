package io.troupe.node.cli;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.node.runtime.DataDirectory;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.TestConditionPoller;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each common mistake produces one line with the cause and the remedy. */
@Isolated("it looks at standard output")
final class CliErrorMessageTest {
  /** Exceeds the maximum length of a DNS label, so that no DNS query is sent. */
  private static final String UNRESOLVABLE_HOST = "x".repeat(64);

  @TempDir Path dir;

  private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();

  /** The ActorSystem of a failed start stops later, and would log into the next test's output. */
  @AfterEach
  void awaitActorSystems() {
    TestConditionPoller.holds(
        "the ActorSystem has stopped",
        Duration.ofSeconds(30),
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("troupe-scheduler"))
                .allMatch(earlierThreads::contains));
  }

  private record Run(int status, String out, String err) {}

  private static Run run(String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    PrintStream standard = System.out;
    PrintStream errors = System.err;
    System.setOut(new PrintStream(out, true, UTF_8));
    System.setErr(new PrintStream(err, true, UTF_8));
    try {
      int status = TroupeCommand.run(args);
      return new Run(status, out.toString(UTF_8), err.toString(UTF_8));
    } finally {
      System.setOut(standard);
      System.setErr(errors);
    }
  }

  private Run node(String... more) {
    return run(
        Stream.concat(Stream.of("node", "--data", dir.resolve("data").toString()), Stream.of(more))
            .toArray(String[]::new));
  }

  private static void assertOneLineError(Run run, String... parts) {
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err().lines()).hasSize(1);
    assertThat(run.err()).startsWith("troupe: ").contains(parts);
  }

  @Test
  void explainsInvalidAddresses() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String port = String.valueOf(taken.getLocalPort());
      assertOneLineError(
          node("--roles", "dir", "--host", "127.0.0.1", "--port", port),
          "port " + port + " of 127.0.0.1 is in use",
          "choose another with --port");
    }
    // An address for documentation, which no machine has.
    assertOneLineError(
        node("--roles", "dir", "--host", "192.0.2.1", "--port", "0"),
        "192.0.2.1 is not an address of this machine");
    assertOneLineError(
        node("--roles", "dir", "--host", UNRESOLVABLE_HOST, "--port", "0"),
        UNRESOLVABLE_HOST + " cannot be resolved");
    assertOneLineError(
        node("--roles", "dir", "--port", "70000"),
        "troupe.node.port must be at most 65535",
        "70000");
    assertOneLineError(
        node("--roles", "dir", "--seed", "a:b", "--port", "0"), "not an address", "a:b");
    assertOneLineError(
        run("status", "--node", UNRESOLVABLE_HOST),
        UNRESOLVABLE_HOST + ":2551: the host name cannot be resolved");
    assertOneLineError(run("status", "--node", "::1"), "with an IPv6 address in brackets");
  }

  @Test
  void namesTheRemedyIfNoNodeListens() {
    String address = "127.0.0.1:" + FreePortFinder.find();

    assertOneLineError(
        run("status", "--node", address),
        "no node answers at " + address,
        "give the address of a running node");
  }

  @ParameterizedTest
  @CsvSource({
    "dir, troupe.lease.duration, 1ms, 'it must last 7 times the drift'",
    "dir, troupe.directory.replicas, 2, 'must be 1, 3, 5 or 7, not 2'",
    "dir, troupe.mrc.durability, never, 'must be auto, always or interval, not never'",
    "dir, troupe.node.metrics, here, 'must be HOST:PORT, not here'",
    "mrc, troupe.mrc.reopen-grace, 1ms, 'to 600000 ms, not 1 ms'",
    "osd, troupe.osd.segment-size, 5, 'must be a multiple of 4 KiB'",
    "osd, troupe.stream.mtu, 7, 'must be a multiple of 32'",
    "osd, troupe.stream.window, 9GiB, 'troupe.stream: '",
    "gateway, troupe.gateway.staleness, 1ms, 'must be 100 ms to 3600000 ms, not 1 ms'",
    "gateway, troupe.fuse.requests, 1, 'requests must be more than threads'",
  })
  void explainsInvalidSettings(String role, String key, String value, String why)
      throws IOException {
    Path file = Files.writeString(dir.resolve("t.conf"), "\n" + key + " = " + value);

    Run run = node("--roles", role, "--port", "0", "--config", file.toString());

    assertOneLineError(run, why, key + " is set in " + file + " line 2");
    assertThat(dir.resolve("data")).doesNotExist();
  }

  @Test
  void upNamesTheOriginOfAnInvalidMountSetting() throws IOException {
    Path file = Files.writeString(dir.resolve("t.conf"), "troupe.fuse.requests = 1");
    String mount = Files.createDirectory(dir.resolve("mount")).toString();
    String data = dir.resolve("data").toString();

    Run run = run("up", "--mount", mount, "--data", data, "--config", file.toString());

    assertOneLineError(run, "troupe.fuse.requests is set in " + file + " line 1");
    assertThat(dir.resolve("data")).doesNotExist();
  }

  /** A screen of options would hide the cause. */
  @ParameterizedTest
  @CsvSource({
    "status --nosuch, 'Unknown option: ''--nosuch''', troupe status --help",
    "quorum, 'Unknown subcommand ''quorum''; see', troupe --help",
    "STATUS, 'did you mean status?', troupe --help",
    "version, 'did you mean --version?', troupe --help",
    "osd lsit, 'did you mean list?', troupe osd --help",
    "quota set v --files 1M, 'is not a whole number', troupe quota set --help",
    "mkvol a --width 9999999999, 'is out of range', troupe mkvol --help",
    "help nosuch, 'Unknown subcommand ''nosuch''; ', troupe --help",
    "mkvol, 'Missing required parameter: ''NAME''', troupe mkvol --help",
    "mkvol a --mode 999, 'must be octal, such as 755, not 999', troupe mkvol --help",
    "mkvol a --object-size 10XB, 'not a size such as 64KiB', troupe mkvol --help",
    "node --roles x --data d, 'expected one of [DIR, MRC, OSD, GATEWAY]', troupe node --help",
  })
  void explainsUsageErrors(String command, String cause, String help) {
    Run run = run(command.split(" ", -1));

    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err().lines()).hasSize(1);
    assertThat(run.err()).startsWith("troupe: ").contains(cause, help);
  }

  @Test
  void explainsInvalidReplicaRequests() throws IOException {
    Path file = Files.createFile(dir.resolve("file"));

    assertOneLineError(run("replicas", "set", file.toString(), "8"), "must be 1 to 7, not 8");
    assertOneLineError(
        run("replicas", "set", dir.toString(), "3"), "is not in a mounted Troupe volume");
    assertOneLineError(
        run("replicas", "set", file.toString(), "3"), "is not in a mounted Troupe volume");
    assertOneLineError(run("replicas", "set", dir.resolve("none").toString(), "3"), "none");
  }

  @Test
  void reportsMissingMountPointBeforeStarting() {
    Path missing = dir.resolve("missing");
    String data = dir.resolve("data").toString();

    assertOneLineError(
        run("up", "--data", data, "--mount", missing.toString()),
        missing + ": the directory does not exist; make it first (mkdir)");
    assertOneLineError(
        node("--roles", "gateway", "--mount", "home=" + missing), "the directory does not exist");
    assertOneLineError(run("mount", "home", missing.toString()), "the directory does not exist");
    assertThat(dir.resolve("data")).doesNotExist();
  }

  @Test
  void damagedStoreErrorSuggestsRepair() throws IOException {
    assertThat(dir.resolve("data/lsm").toFile().mkdirs()).isTrue();
    Path lsm = dir.resolve("data/lsm");
    Files.writeString(dir.resolve("data/node.id"), "00000000-0000-0000-0000-000000000001\n");
    try (Store store = Store.open(lsm, StoreOptions.small())) {
      store.commitAndWait(
          new WriteBatch().put(store.index("i"), new byte[] {1}, new byte[] {1}), Durability.SYNC);
    }
    Files.writeString(lsm.resolve("CURRENT"), "nothing");

    assertCorruptionReported(node("--roles", "dir", "--host", "127.0.0.1", "--port", "0"), lsm);
  }

  /** The store itself opens in this case, and the DIR entity would retry the read forever. */
  @Test
  void damagedDirStateErrorSuggestsRepair() throws IOException {
    Path lsm = Files.createDirectories(dir.resolve("data/lsm"));
    Files.writeString(dir.resolve("data/node.id"), "00000000-0000-0000-0000-000000000001\n");
    try (Store store = Store.open(lsm, StoreOptions.small())) {
      store.commitAndWait(
          new WriteBatch().put(store.index("state"), "Directory".getBytes(UTF_8), new byte[100]),
          Durability.SYNC);
    }
    try (Store store = Store.open(lsm, StoreOptions.small())) {
      TestConditionPoller.holds(
          "the log is taken into a table",
          Duration.ofSeconds(20),
          () -> store.stats().tables() > 0);
    }
    Path table = tables(lsm).getFirst();
    byte[] bytes = Files.readAllBytes(table);
    bytes[50] ^= 1;
    Files.write(table, bytes);

    Run run = node("--roles", "dir", "--host", "127.0.0.1", "--port", "0");

    assertCorruptionReported(run, lsm);
    // A process would end now; here the store is closed a moment later.
    TestConditionPoller.holds(
        "the store is closed",
        Duration.ofSeconds(20),
        () -> {
          Store.open(lsm, StoreOptions.small()).close();
          return true;
        });
  }

  private static List<Path> tables(Path lsm) throws IOException {
    try (Stream<Path> files = Files.list(lsm)) {
      return files.filter(f -> f.toString().endsWith(".sst")).sorted().toList();
    }
  }

  private static void assertCorruptionReported(Run run, Path lsm) {
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err().lines().filter(l -> l.startsWith("troupe: ")))
        .singleElement()
        .asString()
        .contains("the store in " + lsm + " is damaged", "troupe lsm repair " + lsm);
    assertThat(run.err()).doesNotContain("\tat ");
  }

  @Test
  void explainsMissingFilesAndMounts() {
    assertOneLineError(
        run("info", dir.resolve("f").toString()), dir.resolve("f") + " does not exist");
    assertOneLineError(run("info", dir.toString()), "is not in a mounted Troupe volume");
    assertOneLineError(run("quota", "set", dir.toString()), "is not in a mounted Troupe volume");
    assertOneLineError(run("umount", dir.toString()), "no Troupe volume is mounted on");
  }

  @Test
  void configShowsEffectiveSettingsAndSources() throws IOException {
    Path file = Files.writeString(dir.resolve("t.conf"), "troupe.node { port = 2600, host = h }");
    List<String> base = List.of("config", "troupe.node", "--config", file.toString());

    assertThat(
            run(Stream.concat(base.stream(), Stream.of("-Dtroupe.node.host=g", "--changed"))
                    .toArray(String[]::new))
                .out()
                .lines()
                .map(l -> l.replaceAll(" {2,}", " | ")))
        .containsExactly(
            "troupe.node.host = g | the command line",
            "troupe.node.port = 2600 | " + file + " line 1");
    assertThat(run(base.toArray(String[]::new)).out())
        .containsPattern("troupe.node.join-timeout = 30s +default\n");
    assertOneLineError(run("config", "troupe.nod"), "unknown setting troupe.nod");
  }

  @Test
  void configShowsBothNamesOfARenamedSetting() {
    String option = "-Dtroupe.osd.heal-share=50";

    assertThat(run("config", option).out())
        .contains("troupe.osd.heal-time-percent = 50")
        .contains("troupe.osd.heal-share = 50");
    assertThat(run("config", "troupe.osd.heal-share", option).out())
        .contains("troupe.osd.heal-share = 50");
    assertThat(run("config", "troupe.osd", "--json").out())
        .contains("troupe.osd.heal-share", "troupe.osd.heal-time-percent");
  }

  @Test
  void doctorReportsADataDirectoryThatOtherUsersCanEnter() throws IOException {
    Path data = dir.resolve("data");
    DataDirectory.open(data, false, "").close();
    assertThat(run("doctor", "--port", "0", "--data", data.toString()).out())
        .contains("ok       permissions of data directory " + data);

    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));

    assertThat(run("doctor", "--port", "0", "--data", data.toString()).out())
        .contains("note     permissions of data directory " + data, "chmod 700 " + data);
  }

  @Test
  void doctorDetectsSetupMistakes() throws IOException {
    int port;
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = taken.getLocalPort();
      Run run = run("doctor", "--port", "" + port, "--seed", "127.0.0.1:" + port);
      assertThat(run.out())
          .contains("note     port " + port + ": it is in use")
          .contains("ok       node 127.0.0.1:" + port + " can be reached");
    }
    Path file = Files.writeString(dir.resolve("file"), "");

    Run run =
        run(
            "doctor",
            "--data",
            file.toString(),
            "--seed",
            "127.0.0.1:" + port,
            "--seed",
            UNRESOLVABLE_HOST);

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.out())
        .contains("MISSING  data directory " + file + ": " + file + " is a file")
        .contains("note     node 127.0.0.1:" + port + ": no process listens there yet")
        .contains("MISSING  node " + UNRESOLVABLE_HOST + ":2551: the name cannot be resolved");
  }

  @Test
  void acceptsSettingsBeforeAndAfterTheSubcommand() {
    String before = "-Dtroupe.directory.replicas=3 -Dtroupe.node.zone=a";

    Run run = run((before + " config --changed -Dtroupe.node.zone=b").split(" ", -1));

    assertThat(run.out()).contains("troupe.directory.replicas = 3", "troupe.node.zone = b");
  }

  @Test
  void explainsInvalidTokenFiles() throws IOException {
    Path file = dir.resolve("token");
    assertOneLineError(node("--join", "@" + file), "cannot read " + file);

    Files.writeString(file, "\n");
    assertOneLineError(node("--join", "@" + file), file + " is empty");

    Files.writeString(file, "troupe1.secret", UTF_16);
    assertOneLineError(node("--join", "@" + file), "save it as UTF-8");

    Files.writeString(file, "-----BEGIN PRIVATE KEY-----");
    assertOneLineError(node("--join", "@" + file), "does not start with a token");
  }
}
