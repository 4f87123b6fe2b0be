package io.troupe.bench.engine;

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
 * {@code bench lookup}: measures the overhead of levels, blocks and versions for fully cached
 * reads.
 */
@Command(
    name = "lookup",
    description = "Compares the LSM engine's fully cached reads with an in-memory map.",
    mixinStandardHelpOptions = true)
public final class LsmLookupBench implements Callable<Integer> {
  @Mixin private BenchRunOptions options = new BenchRunOptions();
  @Mixin private BenchDirectoryOption directory = new BenchDirectoryOption();

  @Option(
      names = "--records",
      paramLabel = "N",
      description = "records of 272 bytes (default: ${DEFAULT-VALUE})")
  private int records = 400_000;

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(1);
    try (BenchTempDirectory scratch = directory.scratch();
        LsmLookupBenchAdapter engine =
            LsmLookupBenchAdapter.load(scratch.resolve("engine"), records)) {
      MapLookupBaseline map = MapLookupBaseline.load(records);
      GetAndScanWorkload inMap = new GetAndScanWorkload(map, records, limit);
      GetAndScanWorkload inEngine = new GetAndScanWorkload(engine, records, limit);
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("lookup", "map", "engine");
      comparison.add("get, random", inMap::gets, inEngine::gets);
      comparison.add("scan", inMap::scan, inEngine::scan);
      options.run(comparison, true);
    }
    return 0;
  }
}
