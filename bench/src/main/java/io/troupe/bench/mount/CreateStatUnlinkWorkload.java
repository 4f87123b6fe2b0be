package io.troupe.bench.mount;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Creates, stats and unlinks empty files in one directory. Each thread has its own files. */
final class CreateStatUnlinkWorkload {
  private static final Duration UNLIMITED = Duration.ofDays(1);

  private interface Operation {
    void run(Path file) throws IOException;
  }

  private final Path directory;
  private final int threads;
  private final int files;
  private final Duration limit;
  private final KernelCacheDropper kernelCacheDropper;

  /** The number of files that each thread has created in this round. */
  private final int[] created;

  CreateStatUnlinkWorkload(
      Path directory,
      int threads,
      int files,
      Duration limit,
      KernelCacheDropper kernelCacheDropper) {
    this.directory = directory;
    this.threads = threads;
    this.files = files;
    this.limit = limit;
    this.kernelCacheDropper = kernelCacheDropper;
    this.created = new int[threads];
  }

  private Path file(int thread, int number) {
    return directory.resolve("file-" + thread + "-" + number);
  }

  List<BenchMeasurement> create() throws Exception {
    Files.createDirectories(directory);
    for (int t = 0; t < threads; t++) {
      created[t] = files / threads;
    }
    List<BenchMeasurement> rate = run(limit, f -> Files.createFile(f));
    expect(total());
    return rate;
  }

  List<BenchMeasurement> stat() throws Exception {
    kernelCacheDropper.drop();
    return run(
        UNLIMITED,
        f ->
            DataMismatchException.throwUnless(
                Files.readAttributes(f, BasicFileAttributes.class).isRegularFile(),
                f + " is not a regular file"));
  }

  List<BenchMeasurement> unlink() throws Exception {
    List<BenchMeasurement> rate = run(UNLIMITED, Files::delete);
    expect(0);
    return rate;
  }

  private int total() {
    int sum = 0;
    for (int m : created) {
      sum += m;
    }
    return sum;
  }

  /** Applies an operation to each thread's files until the time limit. */
  private List<BenchMeasurement> run(Duration time, Operation operation) throws Exception {
    long startNanos = System.nanoTime();
    long end = time.equals(UNLIMITED) ? Long.MAX_VALUE : startNanos + time.toNanos();
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      List<Future<Integer>> running = new ArrayList<>();
      for (int t = 0; t < threads; t++) {
        int thread = t;
        running.add(pool.submit(() -> runThread(thread, end, operation)));
      }
      for (int t = 0; t < threads; t++) {
        created[t] = running.get(t).get();
      }
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, total() / seconds));
  }

  private int runThread(int thread, long end, Operation operation) throws IOException {
    int n = 0;
    while (n < created[thread] && (n == 0 || System.nanoTime() < end)) {
      operation.run(file(thread, n++));
    }
    return n;
  }

  private void expect(int count) throws IOException {
    try (var listed = Files.list(directory)) {
      long found = listed.count();
      DataMismatchException.throwUnless(
          found == count, found + " files in " + directory + ", not " + count);
    }
  }
}
