package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * Repeatedly fills a group quota with writers on all mounts, checks the total written, and frees it
 * again.
 */
final class QuotaFillWorkload extends SelfVerifyingMountWorkload {
  static final long LIMIT_BYTES = 24 << 20;

  /** No other workload uses this group. */
  static final int GROUP = 4242;

  private static final int WRITERS = 4;
  private static final int WRITE_BYTES = 256 << 10;
  private static final long SLACK_BYTES = 1 << 20;

  /** The vouchers of killed writers stay charged until the MRC has evicted their mount. */
  private static final Duration QUOTA_RELEASE_TIMEOUT = Duration.ofMinutes(2);

  private final List<Path> roots;
  private long filledAt = System.nanoTime();
  private final LongSummaryStatistics fills = new LongSummaryStatistics();

  private QuotaFillWorkload(List<Path> roots, Duration thinkTime) {
    super(roots.getFirst(), thinkTime);
    this.roots = roots;
  }

  /**
   * Starts the workload in a new directory whose group has the quota.
   *
   * @param roots the directory on each mount
   */
  static QuotaFillWorkload start(List<Path> roots, Duration thinkTime) throws IOException {
    Path root = Files.createDirectory(roots.getFirst());
    Files.setAttribute(root, "unix:gid", GROUP);
    Files.setAttribute(root, "unix:mode", 02755);
    for (int i = 0; i < WRITERS; i++) {
      Files.createDirectory(root.resolve("w" + i));
    }
    QuotaFillWorkload work = new QuotaFillWorkload(roots, thinkTime);
    work.begin();
    return work;
  }

  @Override
  boolean measuresPauses() {
    return false;
  }

  @Override
  void reopen() {
    filledAt = System.nanoTime();
  }

  @Override
  void step() {
    attempt("a quota", this::fill, () -> {}, () -> {});
  }

  private Path file(int writer) {
    return roots.get(writer % roots.size()).resolve("w" + writer).resolve("f");
  }

  private void fill() throws IOException {
    for (int i = 0; i < WRITERS; i++) {
      Files.write(file(i), new byte[0]);
    }
    List<Future<Long>> writers;
    try (ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
      writers =
          IntStream.range(0, WRITERS).mapToObj(i -> threads.submit(() -> write(file(i)))).toList();
    }
    long written = 0;
    for (Future<Long> writer : writers) {
      if (writer.state() == Future.State.FAILED) {
        throw new IOException(writer.exceptionNow());
      }
      written += writer.resultNow();
    }
    fills.accept(written);
    if (written >= LIMIT_BYTES - WRITERS * SLACK_BYTES) {
      filledAt = System.nanoTime();
    }
    if (written > LIMIT_BYTES + WRITERS * SLACK_BYTES
        || System.nanoTime() - filledAt > QUOTA_RELEASE_TIMEOUT.toNanos()) {
      throw new DataMismatchException(
          written + " bytes were written under a quota of " + LIMIT_BYTES);
    }
  }

  /** Summarizes the fills. Call it after the workload has stopped. */
  String summary() {
    return fills.getCount() == 0
        ? "never filled"
        : "filled %d times, with %d to %d of %d bytes"
            .formatted(fills.getCount(), fills.getMin(), fills.getMax(), LIMIT_BYTES);
  }

  /** Writes until the quota is exceeded. The close must succeed. */
  private static long write(Path file) throws IOException {
    long written = 0;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      try {
        while (written <= 2 * LIMIT_BYTES) {
          written += channel.write(ByteBuffer.allocate(WRITE_BYTES));
        }
      } catch (IOException e) {
        if (!String.valueOf(e.getMessage()).contains("quota")) {
          throw e;
        }
      }
    }
    return written;
  }

  /** Does nothing, since each step verifies itself. */
  @Override
  void compare(Path mountedRoot) {}
}
