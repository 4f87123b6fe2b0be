package io.troupe.bench.objects;

import io.troupe.bench.report.BenchDirectoryOption;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code bench objects}: measures the cost of copy-on-write, the index and checksums against a
 * plain file.
 */
@Command(
    name = "objects",
    description = "Compares the OSD's object store with a plain file in the same directory.",
    mixinStandardHelpOptions = true)
public final class ObjectStoreBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--objects",
      paramLabel = "N",
      description = "objects of 1 MiB (default: ${DEFAULT-VALUE})")
  private int objects = 256;

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(2);
    try (BenchTempDirectory scratch = directory.scratch();
        PlainFileBaseline file = PlainFileBaseline.create(scratch.resolve("plain"));
        ObjectStoreBenchAdapter store = ObjectStoreBenchAdapter.open(scratch.resolve("store"))) {
      ObjectIoWorkload plain = new ObjectIoWorkload(file, objects, limit);
      ObjectIoWorkload stored = new ObjectIoWorkload(store, objects, limit);
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("objects", "plain file", "object store");
      comparison.add("1 MiB writes, one sync", plain::writes, stored::writes);
      comparison.add("4 KiB overwrite + sync", plain::overwrites, stored::overwrites);
      comparison.add("1 MiB reads, cold", plain::coldReads, stored::coldReads);
      comparison.add("1 MiB reads, warm", plain::warmReads, stored::warmReads);
      comparison.add("4 KiB random reads, warm", plain::smallReads, stored::smallReads);
      options.run(comparison, true);
    }
    return 0;
  }
}
