package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.time.Deadline;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses erasure-coded volumes in a real cluster, through conversions, failures and a drain. */
@LongTest
final class CodedVolumeTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int MIB = 1 << 20;
  private static final String SMALL_SEGMENTS = "-Dtroupe.osd.segment-size=4MiB";

  /** Only {@code troupe code} codes data, so that the test knows what is coded. */
  private static final String NO_BACKGROUND_CODING = "-Dtroupe.osd.code-after=1h";

  @TempDir Path dir;

  private final Random random = new Random(32);
  private final List<TroupeProcess> osds = new ArrayList<>();
  private String address = "";

  /** A file and the content that it must have. */
  private final class ModelFile {
    private final TroupeVolume volume;
    private final String path;
    private byte[] expected;

    ModelFile(TroupeVolume volume, String path, int sizeBytes) {
      this.volume = volume;
      this.path = path;
      this.expected = randomBytes(sizeBytes);
      try (TroupeFile file = get(volume.create(path))) {
        get(file.write(ByteBuffer.wrap(expected), 0));
        get(file.flush());
      }
    }

    /** Overwrites unaligned ranges, truncates and appends. */
    void change() {
      try (TroupeFile file = get(volume.open(path))) {
        for (int i = 0; i < 8; i++) {
          byte[] patch = randomBytes(1 + random.nextInt(100_000));
          int offset = random.nextInt(expected.length - patch.length);
          get(file.write(ByteBuffer.wrap(patch), offset));
          System.arraycopy(patch, 0, expected, offset, patch.length);
        }
        int kept = expected.length - 70_001;
        byte[] tail = randomBytes(90_003);
        get(file.truncate(kept));
        get(file.append(ByteBuffer.wrap(tail)));
        get(file.flush());
        expected = ByteBuffer.allocate(kept + tail.length).put(expected, 0, kept).put(tail).array();
      }
    }

    void verify() throws IOException {
      assertContent(volume, path, expected);
    }
  }

  @Test
  void codedDataSurvivesChangesAndFailures() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      address = cluster.address();
      startOsds(cluster, TEST_JVM, 4);
      assertThat(fails("mkvol two --code 3+2")).contains("code 3+2 needs 5 OSDs");
      assertThat(troupe("lsvol")).doesNotContain("two");
      startOsds(cluster, OWN_PROCESS, 2);
      assertThat(troupe("mkvol one --code 2+1")).contains("code 2+1 of content");
      assertThat(makeVolume("two", "--code 3+2")).contains("code 3+2 of content");
      assertThat(troupe("lsvol --json")).contains("\"code\":\"3+2\"", "\"replicas\":5");
      try (TroupeClient client = cluster.connect();
          TroupeVolume one = get(client.openVolume("one"));
          TroupeVolume two = get(client.openVolume("two"))) {
        ModelFile first = new ModelFile(one, "/file", 12 * MIB);
        ModelFile second = new ModelFile(two, "/file", 12 * MIB);
        codingLeavesOnlyShards(client, one);
        snapshotsAndBackupsKeepCodedData(client, first);
        convertsFilesInUse(client);
        rebuildsTheShardsOfAnEmptiedOsd(cluster);
        first.verify();
        awaitNoUnreplicatedData(client);
        survivesTwoDeadOsds(cluster, second);
      }
    }
  }

  private void codingLeavesOnlyShards(TroupeClient client, TroupeVolume one) throws IOException {
    assertThat(coding().getLong("waitingBytes")).isPositive();

    troupe("code one");

    assertThat(coding().getLong("codedBytes")).isEqualTo(24 * MIB);
    assertThat(coding().getLong("waitingBytes")).isZero();
    TestConditionPoller.holds(
        "the copies are deleted",
        LIMIT,
        () -> {
          if (diskBytes() >= (18 + 20 + 2) * MIB) {
            throw new IOException(
                ShellRunner.run(
                    dir, "find osd*/objects -type f -size +64k -printf '%k %p, '; true"));
          }
          return true;
        });
    TestConditionPoller.holds(
        "df shows the usable space",
        LIMIT,
        () -> {
          long raw =
              get(client.status()).online(Role.OSD).stream()
                  .mapToLong(s -> s.record().capacityBytes())
                  .sum();
          return get(one.statistics()).totalBytes() == raw / 3 * 2;
        });
    assertThat(troupe("osd list")).contains("SHARDS", "usable with code 2+1");
  }

  private void snapshotsAndBackupsKeepCodedData(TroupeClient client, ModelFile file)
      throws IOException {
    byte[] before = file.expected.clone();
    get(file.volume.createSnapshot("before"));

    file.change();
    file.verify();
    troupe("code one");
    troupe("backup create one " + dir.resolve("backup"));
    troupe("backup restore " + dir.resolve("backup") + " copy");

    file.verify();
    assertContent(file.volume, "/.snapshots/before/file", before);
    assertThat(troupe("lsvol").lines())
        .anyMatch(line -> line.startsWith("copy ") && line.contains(" 2+1 "));
    try (TroupeVolume copy = get(client.openVolume("copy"))) {
      assertContent(copy, "/file", file.expected);
    }
    long codedBefore = coding().getLong("codedBytes");
    troupe("code copy");
    assertThat(coding().getLong("codedBytes") - codedBefore)
        .isGreaterThanOrEqualTo(file.expected.length);
    troupe("rmvol --force copy");
    get(file.volume.removeSnapshot("before"));
  }

  private void convertsFilesInUse(TroupeClient client) throws Exception {
    troupe("mkvol plain --replicas 1");
    try (TroupeVolume plain = get(client.openVolume("plain"))) {
      ModelFile file = new ModelFile(plain, "/large", 3 * MIB);
      SyncedWriteWorkload application = new SyncedWriteWorkload(plain);
      List<String> paths =
          Stream.concat(Stream.of("/large"), SyncedWriteWorkload.paths().stream()).toList();
      application.await(20);

      paths.forEach(path -> get(plain.setCode(path, new ErasureCode(2, 1), status -> {})));
      troupe("code plain");
      application.await(20);
      file.verify();
      paths.forEach(path -> get(plain.setReplicas(path, 1, status -> {})));

      application.stopAndVerify();
      assertThat(application.failures()).isEmpty();
      file.verify();
    }
    troupe("rmvol --force plain");
  }

  private void rebuildsTheShardsOfAnEmptiedOsd(OsdClusterFixture cluster) throws IOException {
    int victim = fullestOfFirstOsds();
    osds.get(victim).terminate();
    ShellRunner.run(dir, "rm -r osd%d/objects/shards".formatted(victim));

    osds.set(victim, cluster.osd(TEST_JVM, victim, SMALL_SEGMENTS, NO_BACKGROUND_CODING));

    TestConditionPoller.holds(
        "every shard exists again",
        LIMIT,
        () -> isHealthy() && shardFileBytes() >= coding().getLong("shardBytes"));
  }

  @Test
  void drainMovesShardsAndTheirLastReferenceFreesThem() throws Exception {
    try (OsdClusterFixture cluster = new OsdClusterFixture(dir)) {
      address = cluster.address();
      startOsds(cluster, TEST_JVM, 4);
      troupe("mkvol one --code 2+1");
      try (TroupeClient client = cluster.connect();
          TroupeVolume one = get(client.openVolume("one"))) {
        ModelFile file = new ModelFile(one, "/file", 12 * MIB);
        troupe("code one");
        get(one.createSnapshot("last"));
        ModelFile later = new ModelFile(one, "/later", 4 * MIB);
        troupe("code one");
        drainMovesShards(file);

        get(one.delete(file.path));
        get(one.delete(later.path));

        TestConditionPoller.holds(
            "only the shards of the snapshot are left",
            LIMIT,
            () -> shardFileBytes() < (18 + 1) * MIB);
        assertContent(one, "/.snapshots/last/file", file.expected);

        get(one.removeSnapshot("last"));

        TestConditionPoller.holds("the shards are deleted", LIMIT, () -> shardFileBytes() < MIB);
      }
    }
  }

  /** A dead OSD cannot be removed if its last report still had the files of a removed volume. */
  private static void awaitNoUnreplicatedData(TroupeClient client) {
    TestConditionPoller.holds(
        "no OSD reports unreplicated data",
        LIMIT,
        () ->
            get(client.status()).services().stream()
                .filter(service -> service.record().has(Role.OSD))
                .allMatch(osd -> osd.record().onlyHere().equals(Optional.of(0L))));
  }

  private void survivesTwoDeadOsds(OsdClusterFixture cluster, ModelFile file) throws IOException {
    osds.get(4).kill();
    osds.get(5).kill();

    file.verify();
    file.change();
    file.verify();
    ModelFile added = new ModelFile(file.volume, "/added", MIB);
    TestConditionPoller.holds(
        "status warns", LIMIT, () -> troupe("status").contains("of coded data has missing shards"));
    assertThat(fails("code two")).contains("code 3+2 needs 5 OSDs");

    // The sets of code 2+1 need one of the two OSDs for their quorum.
    osds.set(4, cluster.osd(TEST_JVM, 4, SMALL_SEGMENTS, NO_BACKGROUND_CODING));
    startOsds(cluster, TEST_JVM, 1);
    retried("osd remove " + OsdClusterFixture.uuid(osds.get(5)));
    troupe("code two");

    TestConditionPoller.holds("no shard is missing", LIMIT, this::isHealthy);
    file.verify();
    added.verify();
  }

  private void drainMovesShards(ModelFile file) throws IOException {
    int victim = fullestOfFirstOsds();
    // No master deletes this file, so it stays like one whose deletion fails.
    Files.write(
        Files.createDirectories(dir.resolve("osd" + victim + "/objects/shards/22999"))
            .resolve("segment-00000001"),
        new byte[1]);

    assertThat(troupe("osd drain " + OsdClusterFixture.uuid(osds.get(victim))))
        .contains("is empty");
    osds.get(victim).terminate();
    ShellRunner.run(dir, "rm -r osd" + victim);

    String uuid = OsdClusterFixture.uuid(osds.get(victim));
    TestConditionPoller.holds(
        "the OSD is listed without shards",
        LIMIT,
        () ->
            troupe("osd list")
                .lines()
                .anyMatch(line -> line.startsWith(uuid) && line.endsWith(" 0 B")));
    file.verify();
  }

  @Test
  void restrictedKeyReadsCodedDataButCannotStartCoding() throws Exception {
    try (MultiTenantClusterFixture tenants = new MultiTenantClusterFixture(dir)) {
      for (String name : List.of("osd2", "osd3")) {
        tenants.cluster.node(name, "--port 0 --join " + tenants.cluster.invite("osd"));
      }
      get(tenants.home.setNewFileCode("/a", new ErasureCode(2, 1)));
      ModelFile file = new ModelFile(tenants.home, "/a/coded", 3 * MIB);
      Path operator = tenants.key("admin", "");
      assertThat(tenants.output("coded in", "code home --key " + operator))
          .contains("3.0 MiB coded");

      try (TroupeClient team = tenants.cluster.connect(tenants.key("team", "--volume home:/a"));
          TroupeVolume home = get(team.openVolume("home"))) {
        assertContent(home, "/coded", file.expected);
        int set = get(tenants.operator.status()).sets().getFirst().number();
        assertThat(team.admin().codingStatus(set, 1))
            .failsWithin(LIMIT)
            .withThrowableThat()
            .withMessageContaining("unrestricted key");
      }
    }
  }

  private void startOsds(OsdClusterFixture cluster, NodeLaunchMode mode, int count)
      throws IOException {
    for (int i = 0; i < count; i++) {
      osds.add(cluster.osd(mode, osds.size(), SMALL_SEGMENTS, NO_BACKGROUND_CODING));
    }
  }

  private byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private static void assertContent(TroupeVolume volume, String path, byte[] expected)
      throws IOException {
    try (TroupeFile file = get(volume.open(path));
        InputStream in = file.inputStream(0)) {
      assertThat(Arrays.mismatch(in.readAllBytes(), expected))
          .as("first difference in " + path)
          .isEqualTo(-1);
    }
  }

  private String troupe(String commandLine) {
    return attempt(commandLine).expect(0);
  }

  private String fails(String commandLine) {
    return attempt(commandLine).expect(1);
  }

  /** For a command that refuses while a busy OSD seems offline or a set has no master. */
  private String retried(String commandLine) {
    return retried(commandLine, () -> {});
  }

  private String retried(String commandLine, Runnable undo) {
    Deadline deadline = Deadline.after(LIMIT);
    Outcome outcome = attempt(commandLine);
    while (outcome.status() != 0 && !deadline.hasExpired()) {
      undo.run();
      outcome = attempt(commandLine);
    }
    return outcome.expect(0);
  }

  /** New OSDs may not count yet, and an attempt that times out may still create the volume. */
  private String makeVolume(String name, String options) {
    return retried("mkvol " + name + " " + options, () -> attempt("rmvol --force " + name));
  }

  private record Outcome(int status, String output) {
    String expect(int expectedStatus) {
      assertThat(status).as(output).isEqualTo(expectedStatus);
      return output;
    }
  }

  private Outcome attempt(String commandLine) {
    try (TroupeProcess command =
        TroupeProcess.startInJvm(
            "", List.of((commandLine + " --node " + address).split(" ", -1)))) {
      TestConditionPoller.holds(commandLine + " has ended", LIMIT, () -> !command.isAlive());
      return new Outcome(command.terminate(), command.output());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the first report that covers all sets. A set without a master is left out of the sums.
   */
  private Config coding() {
    List<Config> reports = new ArrayList<>();
    TestConditionPoller.holds(
        "every set reports",
        LIMIT,
        () -> reports.add(codingReport()) && reports.getLast().getList("unansweredSets").isEmpty());
    return reports.getLast();
  }

  private Config codingReport() {
    return ConfigFactory.parseString(
            troupe("status --json")
                .lines()
                .filter(line -> line.startsWith("{"))
                .findFirst()
                .orElseThrow())
        .getConfig("coding");
  }

  private boolean isHealthy() {
    return coding().getLong("degradedBytes") == 0;
  }

  private int fullestOfFirstOsds() {
    return IntStream.range(0, 4)
        .boxed()
        .max(Comparator.comparingLong(i -> du("osd" + i + "/objects/shards")))
        .orElseThrow();
  }

  private long diskBytes() {
    return du("osd*/objects");
  }

  private long shardFileBytes() {
    return du("osd*/objects/shards");
  }

  /** Counts files only. They may vanish meanwhile. */
  private long du(String directories) {
    return ShellRunner.run(
                dir, "find " + directories + " -type f -printf '%k\\n' 2>/dev/null; true")
            .lines()
            .mapToLong(Long::parseLong)
            .sum()
        << 10;
  }
}
