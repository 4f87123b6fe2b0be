package io.troupe.bench.metadatareplication;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.RenameMode;
import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** Creates and renames directories sequentially, under a separate parent for each thread. */
final class MkdirRenameWorkload {
  private static final long WAIT_SECONDS = 60;

  private final InodeFileSystem fs;
  private final Duration limit;
  private int passes;

  MkdirRenameWorkload(InodeFileSystem fs, Duration limit) {
    this.fs = fs;
    this.limit = limit;
  }

  List<BenchMeasurement> run(int threads) throws Exception {
    int pass = passes++;
    List<long[]> nanos = new ArrayList<>();
    long startNanos = System.nanoTime();
    try (ExecutorService all = Executors.newFixedThreadPool(threads)) {
      List<Future<long[]>> running = new ArrayList<>();
      for (int t = 0; t < threads; t++) {
        Name directory = Name.of("pass" + pass + "-" + t);
        running.add(all.submit(() -> work(directory)));
      }
      for (Future<long[]> r : running) {
        nanos.add(r.get(limit.toSeconds() + WAIT_SECONDS, TimeUnit.SECONDS));
      }
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    long[] sorted = nanos.stream().flatMapToLong(LongStream::of).sorted().toArray();
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, sorted.length / seconds),
        new BenchMeasurement("p50", MeasurementUnit.MILLISECONDS, sorted[sorted.length / 2] / 1e6),
        new BenchMeasurement(
            "p99", MeasurementUnit.MILLISECONDS, sorted[(int) (sorted.length * 0.99)] / 1e6));
  }

  /** Runs one thread, and returns the latency of each change. */
  private long[] work(Name directory) throws Exception {
    long parent = await(fs.makeDirectory(FileId.ROOT_INODE, directory, 0755, Caller.ROOT)).inode();
    long end = System.nanoTime() + limit.toNanos();
    LongStream.Builder nanos = LongStream.builder();
    int created = 0;
    long last = System.nanoTime();
    while (created == 0 || last < end) {
      Name first = Name.of("new" + created);
      var unused = await(fs.makeDirectory(parent, first, 0755, Caller.ROOT));
      long between = System.nanoTime();
      nanos.add(between - last);
      var unusedDone =
          await(fs.rename(parent, first, parent, Name.of("old" + created), RenameMode.NO_REPLACE));
      last = System.nanoTime();
      nanos.add(last - between);
      created++;
    }
    int links = await(fs.getAttributes(parent)).nlink();
    DataMismatchException.throwUnless(
        links == created + 2,
        created + " directories were created, but their parent has " + links + " links");
    return nanos.build().toArray();
  }

  private static <T> T await(CompletionStage<Result<T>> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT_SECONDS, TimeUnit.SECONDS).orThrow();
  }
}
