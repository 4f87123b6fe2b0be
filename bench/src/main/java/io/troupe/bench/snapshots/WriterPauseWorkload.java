package io.troupe.bench.snapshots;

import com.typesafe.config.ConfigFactory;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.ResultPrinter;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Measures the longest call of fio and the longest time that tar needs for a file, without
 * snapshots and with one every second.
 */
final class WriterPauseWorkload {
  private static final int ARCHIVE_FILES = 1_000;
  private static final int MAX_FILE_BYTES = 16 << 10;
  private static final Duration SNAPSHOT_INTERVAL = Duration.ofSeconds(1);
  private final SnapshotBenchContext context;
  private final PopulatedVolume volume;
  private final Duration pass;

  private record Pauses(double fioSeconds, double tarSeconds, List<Double> snapshotSeconds) {
    double longest() {
      return Math.max(fioSeconds, tarSeconds);
    }

    @Override
    public String toString() {
      return "fio %.3f s, tar %.3f s".formatted(fioSeconds, tarSeconds);
    }
  }

  WriterPauseWorkload(SnapshotBenchContext context, PopulatedVolume volume, Duration pass) {
    this.context = context;
    this.volume = volume;
    this.pass = pass;
  }

  void run() throws IOException, InterruptedException {
    Path root = Files.createDirectory(volume.mount().resolve(context.unique("writers")));
    context.log("running fio and tar");
    Path archive = pack();
    measure(root, archive, "warm-up", false);
    Pauses without = measure(root, archive, "without", false);
    Pauses with = measure(root, archive, "with", true);
    ResultPrinter.seconds(
        "longest wait of a writer",
        with.longest(),
        "%s; without snapshots %s; %d snapshots, longest %.3f s"
            .formatted(
                with,
                without,
                with.snapshotSeconds().size(),
                Collections.max(with.snapshotSeconds())),
        1,
        0.3);
    context.client().removeSnapshots(volume.name());
    BenchTempDirectory.delete(root);
  }

  private Path pack() throws IOException, InterruptedException {
    Path source = Files.createDirectory(context.scratch("source"));
    for (int i = 0; i < ARCHIVE_FILES; i++) {
      Files.write(
          GeneratedFiles.file(Files.createDirectories(GeneratedFiles.directory(source, i / 50)), i),
          GeneratedFiles.content(i, 1 + i * 7919 % MAX_FILE_BYTES));
    }
    Path archive = context.scratch("source.tar");
    TimedProcess.run(source, List.of("tar", "-cf", archive.toString(), "."));
    return archive;
  }

  private Pauses measure(Path root, Path archive, String name, boolean takesSnapshots)
      throws IOException, InterruptedException {
    Path report = context.scratch("fio-" + name + ".json");
    List<Double> snapshots = new ArrayList<>();
    try (ExecutorService thread = Executors.newSingleThreadExecutor();
        TimedProcess fio =
            TimedProcess.start(
                root,
                List.of(
                    "fio",
                    "--output-format=json",
                    "--output=" + report,
                    "--ioengine=psync",
                    "--size=64m",
                    "--time_based",
                    "--runtime=" + pass.toMillis() + "ms",
                    "--name=random",
                    "--rw=randwrite",
                    "--bs=4k",
                    "--name=sequential",
                    "--rw=write",
                    "--bs=1m"))) {
      Future<Double> tar = thread.submit(() -> unpackWhile(fio, archive, root.resolve(name)));
      do {
        Thread.sleep(SNAPSHOT_INTERVAL);
        if (takesSnapshots) {
          snapshots.add(context.client().snapshot(volume.name()));
        }
      } while (fio.isAlive());
      fio.await(Duration.ZERO);
      long fioNanos =
          ConfigFactory.parseFile(report.toFile()).getConfigList("jobs").stream()
              .mapToLong(job -> job.getLong("write.lat_ns.max"))
              .max()
              .orElseThrow();
      return new Pauses(fioNanos / 1e9, tar.get(), snapshots);
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
  }

  /** Returns the longest time between two of the names that tar prints. */
  private static double unpackWhile(TimedProcess fio, Path archive, Path root)
      throws IOException, InterruptedException {
    long longestNanos = 0;
    for (int copy = 0; fio.isAlive(); copy++) {
      Path directory = Files.createDirectories(GeneratedFiles.directory(root, copy));
      Process tar =
          new ProcessBuilder("tar", "-xvf", archive.toString(), "-C", directory.toString())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      try (BufferedReader names = tar.inputReader(StandardCharsets.UTF_8)) {
        for (boolean hasMore = names.readLine() != null; hasMore; ) {
          long start = System.nanoTime();
          hasMore = names.readLine() != null;
          longestNanos = Math.max(longestNanos, System.nanoTime() - start);
        }
      }
      if (tar.waitFor() != 0) {
        throw new IOException("tar failed in " + directory);
      }
    }
    return longestNanos / 1e9;
  }
}
