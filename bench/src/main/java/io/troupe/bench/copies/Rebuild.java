package io.troupe.bench.copies;

import io.troupe.bench.cluster.Cluster;
import io.troupe.bench.cluster.Node;
import io.troupe.bench.report.Scratch;
import io.troupe.bench.report.Stopwatch;
import io.troupe.bench.report.WrongResult;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * The OSD that has most is lost for good, once while nobody uses the volume and once under a
 * writer. How far the others are is seen from the sizes of their segments.
 *
 * @param disk a directory on the disk that all of them use
 */
record Rebuild(Cluster cluster, Path mount, Path disk) {
  private static final int FILE_MIB = 64;
  private static final Duration LIMIT = Duration.ofMinutes(20);
  private static final long LOOK_MILLIS = 50;

  /** Of what the lost one had; segments may have holes, and the last sync is not seen. */
  private static final double ENOUGH = 0.98;

  /**
   * How it went.
   *
   * @param waited from the removal of the OSD until the first bytes came
   * @param copied from then on
   */
  private record Outcome(long mib, double waited, double copied) {
    double speed() {
      return mib / copied;
    }

    @Override
    public String toString() {
      return "%,d MiB in %.1f s, begun after %.1f s: %.0f MiB/s"
          .formatted(mib, copied, waited, speed());
    }
  }

  /**
   * Tells both.
   *
   * @param before for so long the writer is timed without a rebuild
   */
  void run(int mib, Duration before) throws IOException, InterruptedException {
    for (int i = 0; i < Math.ceilDiv(mib, FILE_MIB); i++) {
      double unused = Writes.large(mount.resolve("content" + i), FILE_MIB);
    }
    atRest();
    inUse(before);
  }

  private void atRest() throws IOException, InterruptedException {
    Node victim = fullest();
    Path plain = disk.resolve("plain"); // stays: a disk may be faster where something was before
    double speed = Writes.large(plain, (int) (bytes(victim) / Writes.MIB));
    Outcome outcome = new Loss(victim).await();
    System.out.printf(
        "rebuild at rest: %s, %.2f of a plain file with %.0f MiB/s%n",
        outcome, outcome.speed() / speed, speed);
    Files.delete(plain);
    replace(victim);
  }

  private void inUse(Duration time) throws IOException, InterruptedException {
    Stopwatch unusedWarming = Writes.small(mount, time, () -> true);
    Stopwatch before = Writes.small(mount, time, () -> true);
    Node victim = fullest();
    Loss loss = new Loss(victim);
    FutureTask<Outcome> rebuild = new FutureTask<>(loss::await);
    Thread.ofPlatform().daemon().start(rebuild);
    Stopwatch during = Writes.small(mount, LIMIT, () -> !rebuild.isDone());
    try {
      System.out.printf("rebuild in use: %s%n", rebuild.get());
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
    System.out.printf("4 KiB write and fsync before: %s%n", figures(before));
    System.out.printf("4 KiB write and fsync meanwhile: %s%n", figures(during));
    replace(victim);
  }

  private static String figures(Stopwatch watch) {
    return "%.0f a second, p50 %.1f ms, p99 %.1f ms"
        .formatted(watch.perSecond(), watch.microsAt(0.5) / 1e3, watch.microsAt(0.99) / 1e3);
  }

  private Node fullest() {
    return cluster.osds().stream().max(Comparator.comparingLong(Rebuild::bytes)).orElseThrow();
  }

  /** By a new one, which gets its share. */
  private void replace(Node victim) throws IOException, InterruptedException {
    cluster.awaitCopies();
    Scratch.delete(victim.data());
    victim.launch();
    victim.awaitRunning();
  }

  private static long bytes(Node osd) {
    return bytes(osd.data().resolve("objects/sets").toFile());
  }

  /** Files come and go meanwhile. */
  private static long bytes(File file) {
    File[] inside = file.listFiles();
    return inside == null ? file.length() : Arrays.stream(inside).mapToLong(Rebuild::bytes).sum();
  }

  private final class Loss {
    private final List<Node> others;
    private final long lost;
    private final long before;
    private final long removedAt;

    Loss(Node victim) throws IOException, InterruptedException {
      this.others = cluster.osds().stream().filter(n -> !n.equals(victim)).toList();
      victim.kill();
      this.lost = bytes(victim);
      this.before = there();
      cluster.remove(victim);
      this.removedAt = System.nanoTime();
    }

    private long there() {
      return others.stream().mapToLong(Rebuild::bytes).sum();
    }

    Outcome await() throws InterruptedException {
      long begun = awaitBytes(1);
      long had = there() - before;
      long ended = awaitBytes((long) (ENOUGH * lost));
      long copied = there() - before - had;
      return new Outcome(copied / Writes.MIB, (begun - removedAt) / 1e9, (ended - begun) / 1e9);
    }

    private long awaitBytes(long bytes) throws InterruptedException {
      while (there() - before < bytes) {
        if (System.nanoTime() - removedAt > LIMIT.toNanos()) {
          throw new WrongResult("copies are missing for " + LIMIT.toMinutes() + " minutes");
        }
        TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
      }
      return System.nanoTime();
    }
  }
}
