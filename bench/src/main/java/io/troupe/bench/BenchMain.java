package io.troupe.bench;

import io.troupe.bench.admin.AdminBench;
import io.troupe.bench.age.AgeBench;
import io.troupe.bench.age.ColdStartBench;
import io.troupe.bench.codes.ErasureCodeBench;
import io.troupe.bench.datareplication.DataReplicationBench;
import io.troupe.bench.engine.LsmCommitBench;
import io.troupe.bench.engine.LsmLookupBench;
import io.troupe.bench.engines.EngineComparisonBench;
import io.troupe.bench.faults.FaultInjectionBench;
import io.troupe.bench.leases.LeasesBench;
import io.troupe.bench.metadata.MetadataBench;
import io.troupe.bench.metadatareplication.MetadataReplicationBench;
import io.troupe.bench.mount.FileCountScalingBench;
import io.troupe.bench.mount.MountBench;
import io.troupe.bench.objects.ObjectStoreBench;
import io.troupe.bench.s3.S3Bench;
import io.troupe.bench.scale.ScaleBench;
import io.troupe.bench.smb.SmbConformanceBench;
import io.troupe.bench.snapshots.SnapshotBench;
import io.troupe.bench.stream.ObjectStreamBench;
import io.troupe.bench.wan.WanBench;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * {@code bin/bench}: exit codes are 0 for success, 1 for a failure or a wrong result, 2 for wrong
 * usage.
 */
@Command(
    name = "bench",
    description = "Benchmarks of Troupe, each compared with a baseline in the same run.",
    mixinStandardHelpOptions = true,
    // bin/bench runs these from bench/scripts.
    footer = {
      "  compare    Compares Troupe with other file systems, or two builds of Troupe.",
      "  everyday   Measures cp -a, mv and truncates against their plain counterparts.",
      "  spark      Compares Spark on troupe:// with Spark on a mount.",
      "  striping   Measures how much faster one program gets with more OSDs.",
      "  floors     Runs the benchmarks in bench/floors.tsv, and checks their floors."
    },
    subcommands = {
      LsmCommitBench.class,
      LsmLookupBench.class,
      EngineComparisonBench.class,
      ObjectStreamBench.class,
      ObjectStoreBench.class,
      MetadataBench.class,
      MetadataReplicationBench.class,
      LeasesBench.class,
      MountBench.class,
      FileCountScalingBench.class,
      DataReplicationBench.class,
      SnapshotBench.class,
      ErasureCodeBench.class,
      WanBench.class,
      ScaleBench.class,
      AgeBench.class,
      ColdStartBench.class,
      SmbConformanceBench.class,
      S3Bench.class,
      AdminBench.class,
      FaultInjectionBench.class
    })
public final class BenchMain implements Runnable {
  private BenchMain() {}

  public static void main(String[] args) {
    System.exit(run(args));
  }

  /** Runs one benchmark; the exit code is returned. */
  public static int run(String... args) {
    return new CommandLine(new BenchMain()).execute(args);
  }

  @Override
  public void run() {
    CommandLine.usage(this, System.out);
  }
}
