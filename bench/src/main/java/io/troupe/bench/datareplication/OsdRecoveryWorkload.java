package io.troupe.bench.datareplication;

import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * Measures the recovery from the permanent loss of the fullest OSD, once while idle and once under
 * a writer. Progress is derived from the segment sizes of the other OSDs.
 *
 * @param disk a directory on the disk that all OSDs use
 */
record OsdRecoveryWorkload(BenchCluster cluster, Path mount, Path disk) {
  private static final int FILE_MIB = 64;

  /** The length of the JIT warm-up, as a multiple of the measured time. */
  private static final int WARMUP_FACTOR = 6;

  private static final Duration LIMIT = Duration.ofMinutes(20);
  private static final long POLL_MILLIS = 100;

  /** Longer than a sync or a rest between bursts. */
  private static final Duration GAP = Duration.ofSeconds(2);

  /**
   * The share of the lost data that counts as complete, since segments may be sparse and the last
   * sync is not visible.
   */
  private static final double COMPLETE_FRACTION = 0.98;

  /**
   * The timing of one recovery, in seconds.
   *
   * @param waited from the OSD's removal to the first copied bytes
   * @param took from then until the end
   * @param copied the part of that spent copying; the rest was membership changes
   */
  private record RecoveryTiming(long mib, double waited, double took, double copied) {
    double speed() {
      return mib / copied;
    }

    @Override
    public String toString() {
      return "%,d MiB in %.1f s, begun after %.1f s; %.0f MiB/s in the %.1f s of copying"
          .formatted(mib, took, waited, speed(), copied);
    }
  }

  /**
   * Runs and reports both measurements.
   *
   * @param before how long the writer is measured before the recovery
   */
  void run(int mib, Duration before) throws IOException, InterruptedException {
    for (int i = 0; i < Math.ceilDiv(mib, FILE_MIB); i++) {
      double unused = SequentialWriteWorkload.large(mount.resolve("content" + i), FILE_MIB);
    }
    recoverWhileIdle();
    recoverUnderLoad(before);
  }

  private void recoverWhileIdle() throws IOException, InterruptedException {
    BenchNodeProcess victim = fullest();
    Path plain = disk.resolve("plain"); // deleted later, since reused disk blocks may be faster
    double speed =
        SequentialWriteWorkload.large(plain, (int) (bytes(victim) / SequentialWriteWorkload.MIB));
    RecoveryTiming recoveryTiming = new OsdLoss(victim).await();
    System.out.printf(
        "rebuild at rest: %s, %.2f of a plain file with %.0f MiB/s%n",
        recoveryTiming, recoveryTiming.speed() / speed, speed);
    Files.delete(plain);
    replace(victim);
  }

  private void recoverUnderLoad(Duration time) throws IOException, InterruptedException {
    BenchPassTimer unusedWarming =
        SequentialWriteWorkload.small(mount, time.multipliedBy(WARMUP_FACTOR), () -> true);
    BenchPassTimer before = SequentialWriteWorkload.small(mount, time, () -> true);
    BenchNodeProcess victim = fullest();
    OsdLoss loss = new OsdLoss(victim);
    FutureTask<RecoveryTiming> rebuild = new FutureTask<>(loss::await);
    Thread.ofPlatform().daemon().start(rebuild);
    BenchPassTimer during = SequentialWriteWorkload.small(mount, LIMIT, () -> !rebuild.isDone());
    try {
      System.out.printf("rebuild in use: %s%n", rebuild.get());
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
    System.out.printf("4 KiB write and fsync before: %s%n", summary(before));
    System.out.printf("4 KiB write and fsync meanwhile: %s%n", summary(during));
    replace(victim);
  }

  private static String summary(BenchPassTimer watch) {
    return "%.0f a second, p50 %.1f ms, p99 %.1f ms"
        .formatted(watch.perSecond(), watch.microsAt(0.5) / 1e3, watch.microsAt(0.99) / 1e3);
  }

  private BenchNodeProcess fullest() {
    return cluster.osds().stream()
        .max(Comparator.comparingLong(OsdRecoveryWorkload::bytes))
        .orElseThrow();
  }

  /** Replaces the lost OSD with an empty one. */
  private void replace(BenchNodeProcess victim) throws IOException, InterruptedException {
    cluster.awaitFullReplication();
    BenchTempDirectory.delete(victim.data());
    victim.launch();
    victim.awaitRunning();
  }

  private static File sets(BenchNodeProcess osd) {
    return osd.data().resolve("objects/sets").toFile();
  }

  private static long bytes(BenchNodeProcess osd) {
    return bytes(sets(osd));
  }

  /** Returns the size of a tree whose files may change concurrently. */
  private static long bytes(File file) {
    File[] inside = file.listFiles();
    return inside == null
        ? file.length()
        : Arrays.stream(inside).mapToLong(OsdRecoveryWorkload::bytes).sum();
  }

  private final class OsdLoss {
    /** The directories that may receive replicas of the lost OSD's sets. */
    private final List<File> backfillTargets = new ArrayList<>();

    private final long removedAt;
    private long lost;

    OsdLoss(BenchNodeProcess victim) throws IOException, InterruptedException {
      victim.kill();
      for (String set : Objects.requireNonNull(sets(victim).list())) {
        List<File> copies = cluster.osds().stream().map(n -> new File(sets(n), set)).toList();
        copies.stream()
            .filter(c -> bytes(c) < SequentialWriteWorkload.MIB)
            .forEach(backfillTargets::add);
        // Use the smallest replica, since a member may still have obsolete segments.
        lost +=
            copies.stream()
                .mapToLong(OsdRecoveryWorkload::bytes)
                .filter(b -> b >= SequentialWriteWorkload.MIB)
                .min()
                .orElse(0);
      }
      cluster.remove(victim);
      this.removedAt = System.nanoTime();
    }

    private long recoveredBytes() {
      return backfillTargets.stream().mapToLong(OsdRecoveryWorkload::bytes).sum();
    }

    RecoveryTiming await() throws InterruptedException {
      long had = awaitMore(SequentialWriteWorkload.MIB);
      long startNanos = System.nanoTime();
      long copied = 0;
      long has = had;
      while (has < COMPLETE_FRACTION * lost) {
        long before = System.nanoTime();
        has = awaitMore(has);
        long took = System.nanoTime() - before;
        copied += took < GAP.toNanos() ? took : TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS);
      }
      return new RecoveryTiming(
          (has - had) / SequentialWriteWorkload.MIB,
          (startNanos - removedAt) / 1e9,
          (System.nanoTime() - startNanos) / 1e9,
          copied / 1e9);
    }

    private long awaitMore(long bytes) throws InterruptedException {
      while (System.nanoTime() - removedAt < LIMIT.toNanos()) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        long now = recoveredBytes();
        if (now > bytes) {
          return now;
        }
      }
      throw new DataMismatchException(
          "replicas are still missing after " + LIMIT.toMinutes() + " minutes");
    }
  }
}
