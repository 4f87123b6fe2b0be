package io.troupe.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that each benchmark runs, verifies and reports its results, and cleans up. It does not
 * check performance.
 */
final class BenchSmokeTest {
  @TempDir Path dir;

  private List<? extends Config> rowsOf(String... benchmark) throws IOException {
    Path json = dir.resolve("figures.json");
    List<String> arguments = new ArrayList<>(Arrays.asList(benchmark));
    arguments.addAll(List.of("--rounds", "1", "--seconds", "0.02", "--json", json.toString()));

    assertThat(BenchMain.run(arguments.toArray(String[]::new))).isZero();

    Config figures = ConfigFactory.parseFile(json.toFile());
    Files.delete(json);
    assertThat(dir).isEmptyDirectory();
    assertThat(figures.getString("benchmark")).isEqualTo(benchmark[0]);
    return figures.getConfigList("rows");
  }

  private static void assertCompared(List<? extends Config> rows, String... contestants) {
    for (Config row : rows) {
      for (String contestant : contestants) {
        Config values = row.getConfig("values").getConfig("\"" + contestant + "\"");
        assertThat(values.getDouble("median")).as("%s of %s", row, contestant).isPositive();
        assertThat(values.getDoubleList("rounds")).hasSize(1);
      }
    }
  }

  @Test
  void runsCommitBenchmark() throws IOException {
    var rows = rowsOf("commit", "--dir", dir.toString());

    assertThat(rows).hasSize(13);
    assertCompared(rows, "append+fdatasync", "engine");
  }

  @Test
  void runsLookupBenchmark() throws IOException {
    var rows = rowsOf("lookup", "--dir", dir.toString(), "--records", "3000");

    assertThat(rows).hasSize(4);
    assertCompared(rows, "map", "engine");
  }

  @Test
  void runsEnginesBenchmark() throws IOException {
    var rows =
        rowsOf(
            "engines",
            "--dir",
            dir.toString(),
            "--records=5000",
            "--engines=rocksdb,troupe",
            "--work=load,open");

    assertThat(rows).hasSize(7);
    assertCompared(rows, "rocksdb", "troupe");
    assertThat(rows.getFirst().getDouble("reached")).isPositive();
  }

  @Test
  void drawsGrowth() throws IOException {
    Path picture = dir.resolve("growth.svg");

    int code =
        BenchMain.run(
            "engines",
            "--dir=" + dir,
            "--engines=troupe",
            "--growth=0.005,0.006",
            "--svg=" + picture,
            "--seconds=0.02");

    assertThat(code).isZero();
    assertThat(Files.readString(picture))
        .startsWith("<svg")
        .contains("6 k", "scan")
        .endsWith("</svg>\n");
  }

  @Test
  void runsStreamBenchmark() throws IOException {
    var rows = rowsOf("stream");

    assertThat(rows).hasSize(6);
    assertCompared(rows, "TCP", "IPC", "UDP", "UDP with TLS");
  }

  @Test
  void runsObjectsBenchmark() throws IOException {
    var rows = rowsOf("objects", "--dir", dir.toString(), "--objects", "4");

    assertThat(rows).hasSize(7);
    assertCompared(rows, "plain file", "object store");
  }

  @Test
  void runsLeasesBenchmark() throws IOException {
    var rows = rowsOf("leases", "--cells", "50", "--lease", "4");

    assertThat(rows).hasSize(2);
  }

  @Test
  @RequiresTestPrerequisite({
    TestPrerequisite.FIO,
    TestPrerequisite.GCC,
    TestPrerequisite.GIT,
    TestPrerequisite.PYTHON
  })
  void runsMountBenchmark() throws IOException {
    Path ours = Files.createDirectory(dir.resolve("ours"));
    Path peer = Files.createDirectory(dir.resolve("peer"));

    int code =
        BenchMain.run(
            "mount",
            "--ours=" + ours,
            "--peer=" + peer,
            "--size=2",
            "--files=40",
            "--tree=60",
            "--warm",
            "--json=" + dir.resolve("figures.json"),
            "--rounds=1",
            "--seconds=0.02");

    assertThat(code).isZero();
    assertThat(ours).isEmptyDirectory();
    assertThat(peer).isEmptyDirectory();
    var rows = ConfigFactory.parseFile(dir.resolve("figures.json").toFile()).getConfigList("rows");
    assertThat(rows).hasSize(11);
    assertThat(rows.toString()).contains("\"stat, not cold, 4 threads\"");
    assertCompared(rows, "peer", "ours");
  }

  @Test
  void reportsUsageErrors() {
    assertThat(BenchMain.run("mount")).isEqualTo(2);
    assertThat(BenchMain.run("nothing")).isEqualTo(2);
    assertThat(BenchMain.run("engines", "--engines=nobody")).isEqualTo(2);
    assertThat(BenchMain.run("engines", "--engines=babudb")).isEqualTo(2);
  }

  @Test
  @LongTest
  void runsReplicasBenchmark() throws IOException {
    var rows = rowsOf("replicas", "--dir", dir.toString());

    assertThat(rows).hasSize(6);
    assertCompared(rows, "1 MRC", "3 MRCs");
  }

  @Test
  @LongTest
  @RequiresTestPrerequisite({
    TestPrerequisite.ROOT,
    TestPrerequisite.FUSE_DEVICE,
    TestPrerequisite.MINIO_AND_AWS_CLI
  })
  void runsS3Benchmark() throws IOException {
    Path json = dir.resolve("figures.json");

    int code =
        BenchMain.run(
            "s3",
            "--apart",
            "--dir=" + dir,
            "--objects=32",
            "--size=5",
            "--keys=10000",
            "--json=" + json);

    assertThat(code).isZero();
    Config ratios = ConfigFactory.parseFile(json.toFile()).getConfig("ratios");
    assertThat(ratios.root().unwrapped().values())
        .hasSize(6)
        .allSatisfy(ratio -> assertThat(((Number) ratio).doubleValue()).isPositive());
    Files.delete(json);
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  @LongTest
  @RequiresTestPrerequisite({
    TestPrerequisite.ROOT,
    TestPrerequisite.FUSE_DEVICE,
    TestPrerequisite.IPROUTE
  })
  void runsAdminBenchmark() throws IOException {
    Path json = dir.resolve("figures.json");

    assertThat(
            BenchMain.run(
                "admin",
                "--dir=" + dir,
                "--removed=50",
                "--counted=1200",
                "--rounds=1",
                "--json=" + json))
        .isZero();

    assertThat(ConfigFactory.parseFile(json.toFile()).getObject("ratios"))
        .containsOnlyKeys(
            "rm -rf, trash / no trash", "counting, % of samples", "troupe du / cold du");
  }

  @Test
  void runsScaleBenchmark() throws IOException {
    Path json = dir.resolve("figures.json");

    assertThat(
            BenchMain.run(
                "scale", "--small", "--labs", "10", "--only=any", "--json", json.toString()))
        .isZero();

    Config figures = ConfigFactory.parseFile(json.toFile()).getConfig("ratios");
    assertThat(figures.getDouble("\"labs with two copies on a host\"")).isZero();
    assertThat(figures.getDouble("\"lowest df / what fits\"")).isGreaterThan(0.9);
    assertThat(figures.getDouble("\"highest df / what fits\"")).isLessThan(1.05);
  }
}
