package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What the workloads share: the cluster, the directories, and the commands of Troupe and restic.
 */
final class SnapshotBenchContext implements AutoCloseable {
  private final long startNanos = System.nanoTime();
  private final BenchCluster cluster;
  private final Path root;
  private final Path scratch;
  private final Path passwordFile;
  private final Duration peerLimit;
  private final SnapshotClientProcess client;
  private final List<String> volumes = new ArrayList<>();

  /** Keeps the names of this run apart from those of an earlier run in the same directory. */
  private final String suffix =
      "-" + Long.toString(Instant.now().getEpochSecond(), Character.MAX_RADIX);

  SnapshotBenchContext(BenchCluster cluster, Path root, Duration peerLimit) throws IOException {
    this.cluster = cluster;
    this.root = root;
    this.peerLimit = peerLimit;
    this.scratch = Files.createDirectory(root.resolve(unique("scratch")));
    this.passwordFile = Files.writeString(root.resolve("password"), "benchmark\n");
    this.client = new SnapshotClientProcess(cluster);
  }

  BenchCluster cluster() {
    return cluster;
  }

  SnapshotClientProcess client() {
    return client;
  }

  /** Returns a path that a later run can reuse. */
  Path kept(String name) {
    return root.resolve(name);
  }

  /** Returns a path that is deleted after this run. */
  Path scratch(String name) {
    return scratch.resolve(name);
  }

  String unique(String name) {
    return name + suffix;
  }

  /** Prints a step with the time since the start. */
  void log(String step) {
    System.out.printf(
        "  [%4d s] %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos), step);
  }

  /** A step whose result a later run can reuse. */
  interface Preparation {
    void run() throws IOException, InterruptedException;
  }

  /** Runs a step unless an earlier run has completed it. */
  void once(String marker, String description, Preparation step)
      throws IOException, InterruptedException {
    Path done = kept(marker + ".done");
    if (!Files.exists(done)) {
      log(description);
      step.run();
      Files.createFile(done);
    }
  }

  /** Returns the name for a volume that {@link #removeVolumes} removes. */
  String temporaryVolume(String name) {
    volumes.add(unique(name));
    return unique(name);
  }

  void makeVolume(String volume) throws IOException {
    cluster.run("mkvol", volume, "--replicas", "3");
  }

  void removeVolumes() throws IOException {
    for (String volume : volumes) {
      cluster.run("rmvol", "--force", volume);
    }
  }

  TimedProcess.Outcome troupe(String... subcommand) throws IOException, InterruptedException {
    return TimedProcess.run(root, cluster.commandLine(subcommand));
  }

  /** Backups are encrypted, because those of restic always are. The report is JSON. */
  TimedProcess.Outcome backUpWithReport(String volume, Path destination)
      throws IOException, InterruptedException {
    return troupe(
        "backup",
        "create",
        volume,
        destination.toString(),
        "--json",
        "--password-file",
        passwordFile.toString());
  }

  /** Returns the seconds, including the JVM's start. */
  double backUp(String volume, Path destination) throws IOException, InterruptedException {
    return backUpWithReport(volume, destination).seconds();
  }

  double restore(Path destination, String volume) throws IOException, InterruptedException {
    return troupe(
            "backup",
            "restore",
            destination.toString(),
            volume,
            "--password-file",
            passwordFile.toString())
        .seconds();
  }

  List<String> restic(Path repository, String... arguments) {
    return Stream.concat(
            Stream.of(
                "restic",
                "--repo",
                repository.toString(),
                "--password-file",
                passwordFile.toString(),
                "--cache-dir",
                repository + "-cache"),
            Stream.of(arguments))
        .toList();
  }

  void initRestic(Path repository) throws IOException, InterruptedException {
    TimedProcess.run(root, restic(repository, "init"));
  }

  /** Returns how long a peer may run: {@code --peer-limit}, but long enough to show the floor. */
  Duration peerLimit(double ourSeconds, double floor) {
    return Duration.ofMillis(
        Math.max(peerLimit.toMillis(), (long) Math.ceil(ourSeconds * floor * 1000)));
  }

  @Override
  public void close() throws IOException {
    client.close();
    BenchTempDirectory.delete(scratch);
  }
}
