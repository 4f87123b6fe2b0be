package io.troupe.bench.faults;

import io.troupe.bench.cluster.TimedProcess;
import io.troupe.bench.objects.PageCacheEvictor;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * Runs fsx of xfstests again and again with new seeds. Its file is evicted from the page cache
 * meanwhile, so that its reads reach the OSDs.
 */
final class FsxWorkload extends SelfVerifyingMountWorkload {
  static final String PROGRAM = "fsx";

  /** Large enough that most blocks outlive the delay of coding. */
  private static final int FILE_BYTES = 32 << 20;

  private static final Duration EVICTION_INTERVAL = Duration.ofMillis(200);
  private final Path logs;
  private final int operations;
  private final Random random;

  private FsxWorkload(Path root, Path logs, int operations, long seed) {
    super(root, Duration.ZERO);
    this.logs = logs;
    this.operations = operations;
    this.random = new Random(seed);
  }

  /**
   * Starts the workload in a new directory.
   *
   * @param logs a local directory, in which a failed run leaves its operations and the expected
   *     data
   */
  static FsxWorkload start(Path root, Path logs, int operations, long seed) throws IOException {
    FsxWorkload work = new FsxWorkload(Files.createDirectory(root), logs, operations, seed);
    work.begin();
    return work;
  }

  @Override
  boolean measuresPauses() {
    return false;
  }

  @Override
  void reopen() {}

  @Override
  void step() {
    int seed = random.nextInt(1, Integer.MAX_VALUE);
    attempt("fsx with seed " + seed, () -> run(seed), () -> {}, () -> {});
  }

  private void run(int seed) throws IOException {
    String name = "fsx-" + seed;
    Path file = root.resolve(name);
    try (TimedProcess fsx =
        TimedProcess.start(
            logs,
            List.of(
                PROGRAM,
                "-q",
                "-N",
                Integer.toString(operations),
                "-S",
                Integer.toString(seed),
                "-l",
                Integer.toString(FILE_BYTES),
                "-P",
                logs.toString(),
                file.toString()))) {
      while (!fsx.await(EVICTION_INTERVAL).isComplete()) {
        if (Files.exists(file)) {
          PageCacheEvictor.drop(file);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(PROGRAM);
    }
    Files.delete(file);
    for (String suffix : List.of(".fsxgood", ".fsxlog", ".fsxops")) {
      Files.deleteIfExists(logs.resolve(name + suffix));
    }
  }

  /** Each run has verified its own reads. */
  @Override
  void compare(Path mountedRoot) {}

  String summary() {
    return "%d runs of %d operations passed".formatted(calls(), operations);
  }
}
