package io.troupe.bench.mount;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench growth}: measures how the latency of calls grows with the number of files. */
@Command(
    name = "growth",
    description =
        "Fills a directory, such as a mount of Troupe, with empty files, and reports the latency of create, stat, list and unlink at each size. Does not delete the files.",
    mixinStandardHelpOptions = true)
public final class FileCountScalingBench implements Callable<Integer> {
  private static final int SAMPLES = 5_000;

  @Option(
      names = "--ours",
      paramLabel = "DIR",
      required = true,
      description = "the directory to fill")
  private Path ours = Path.of("");

  @Option(
      names = "--files",
      split = ",",
      description = "file counts at which to measure (default: 10000,100000,1000000)")
  private List<Integer> sizes = List.of(10_000, 100_000, 1_000_000);

  @Option(
      names = "--per-directory",
      description = "files per directory (default: ${DEFAULT-VALUE})")
  private int perDirectory = 1_000;

  private Path top = Path.of("");

  private interface Call {
    void with(int sample) throws IOException;
  }

  @Override
  public Integer call() throws IOException {
    top = Files.createTempDirectory(ours, "growth-");
    Random random = new Random(1);
    System.out.printf(
        "%12s %8s %8s %8s %8s   microseconds a file%n",
        "files", "create", "stat", "list", "unlink");
    int created = 0;
    for (int size : sizes) {
      IntStream.range(created, size).parallel().forEach(this::make);
      created = Math.max(created, size);
      int[] some = random.ints(SAMPLES, 0, created).toArray();
      IntFunction<Path> beside = i -> file(some[i]).resolveSibling("new" + i);
      System.out.printf(
          "%,12d %8.0f %8.0f %8.0f %8.0f%n",
          created,
          median(i -> Files.createFile(beside.apply(i))),
          median(i -> Files.size(file(some[i]))),
          list(created, random),
          median(i -> Files.delete(beside.apply(i))));
    }
    return 0;
  }

  private Path file(int number) {
    return top.resolve("d" + number / perDirectory).resolve("f" + number);
  }

  private void make(int number) {
    try {
      Path directory = top.resolve("d" + number / perDirectory);
      Files.createFile(
          (Files.exists(directory) ? directory : Files.createDirectories(directory))
              .resolve("f" + number));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double median(Call call) throws IOException {
    long[] nanos = new long[SAMPLES];
    for (int i = 0; i < SAMPLES; i++) {
      long startNanos = System.nanoTime();
      call.with(i);
      nanos[i] = System.nanoTime() - startNanos;
    }
    Arrays.sort(nanos);
    return nanos[SAMPLES / 2] / 1e3;
  }

  /** Lists whole directories, and returns the microseconds per name. */
  private double list(int created, Random random) throws IOException {
    long startNanos = System.nanoTime();
    long names = 0;
    while (names < 4 * SAMPLES) {
      try (Stream<Path> all =
          Files.list(top.resolve("d" + random.nextInt(created) / perDirectory))) {
        names += all.count();
      }
    }
    return (System.nanoTime() - startNanos) / 1e3 / names;
  }
}
