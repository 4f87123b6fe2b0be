package io.troupe.bench.snapshots;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.report.ResultPrinter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;

/**
 * Compares creates and random writes in two volumes that get the same changes. One of them has many
 * snapshots, and takes another before each pass, so that the writes must preserve blocks.
 */
final class SnapshotOverheadWorkload {
  private static final int ROUNDS = 3;
  private static final int FILE_MIB = 128;
  private static final int BLOCK_BYTES = 4096;
  private static final int CHANGES_PER_SNAPSHOT = 50;
  private static final double FLOOR = 0.75;
  private static final double GOAL = 0.9;
  private final SnapshotBenchContext context;
  private final Duration pass;
  private final SplittableRandom random = new SplittableRandom(1);
  private int nextDirectory;

  /** Runs operations while the condition on their count holds, syncs, and returns the count. */
  private interface Operations {
    int run(Path mount, IntPredicate continues) throws IOException;
  }

  SnapshotOverheadWorkload(SnapshotBenchContext context, Duration pass) {
    this.context = context;
    this.pass = pass;
  }

  void run(int snapshots) throws IOException, InterruptedException {
    context.log("taking " + snapshots + " snapshots");
    String plain = context.temporaryVolume("plain");
    String preserved = context.temporaryVolume("preserved");
    context.makeVolume(plain);
    context.makeVolume(preserved);
    try (BenchCluster.TemporaryMount without = context.cluster().mountTemporarily(plain);
        BenchCluster.TemporaryMount with = context.cluster().mountTemporarily(preserved)) {
      List<Path> both = List.of(without.path(), with.path());
      for (Path mount : both) {
        GeneratedFiles.writeLarge(mount.resolve("blocks"), 0, FILE_MIB);
      }
      for (int i = 0; i < snapshots; i++) {
        for (Path mount : both) {
          create(mount, count -> count < CHANGES_PER_SNAPSHOT);
          overwrite(mount, count -> count < CHANGES_PER_SNAPSHOT);
        }
        context.client().snapshot(preserved);
      }
      compare(
          "creates with " + snapshots + " snapshots",
          this::create,
          without.path(),
          with.path(),
          preserved);
      compare(
          "random 4 KiB writes with " + snapshots + " snapshots",
          this::overwrite,
          without.path(),
          with.path(),
          preserved);
    }
  }

  private void compare(String what, Operations operations, Path without, Path with, String volume)
      throws IOException {
    perSecond(operations, without); // warms up
    perSecond(operations, with);
    List<Double> baseline = new ArrayList<>();
    List<Double> ours = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      baseline.add(perSecond(operations, without));
      context.client().snapshot(volume);
      ours.add(perSecond(operations, with));
    }
    ResultPrinter.ratio(
        what,
        ResultPrinter.median(ours) / ResultPrinter.median(baseline),
        "per second: %s against %s without".formatted(rounded(ours), rounded(baseline)),
        FLOOR,
        GOAL);
  }

  private static List<Long> rounded(List<Double> rates) {
    return rates.stream().map(Math::round).toList();
  }

  private double perSecond(Operations operations, Path mount) throws IOException {
    long start = System.nanoTime();
    int count = operations.run(mount, _ -> System.nanoTime() - start < pass.toNanos());
    return count * 1e9 / (System.nanoTime() - start);
  }

  private int create(Path mount, IntPredicate continues) throws IOException {
    Path directory = Files.createDirectory(GeneratedFiles.directory(mount, nextDirectory++));
    int count = 0;
    while (continues.test(count)) {
      Files.createFile(GeneratedFiles.file(directory, count++));
    }
    GeneratedFiles.sync(directory);
    return count;
  }

  private int overwrite(Path mount, IntPredicate continues) throws IOException {
    ByteBuffer block = ByteBuffer.wrap(GeneratedFiles.content(random.nextLong(), BLOCK_BYTES));
    try (FileChannel file = FileChannel.open(mount.resolve("blocks"), StandardOpenOption.WRITE)) {
      int count = 0;
      for (; continues.test(count); count++) {
        file.write(
            block.clear(), random.nextLong(((long) FILE_MIB << 20) / BLOCK_BYTES) * BLOCK_BYTES);
      }
      file.force(false);
      return count;
    }
  }
}
