package io.troupe.bench.copies;

import io.troupe.bench.cluster.Cluster;
import io.troupe.bench.report.Contest;
import io.troupe.bench.report.DirectoryOption;
import io.troupe.bench.report.RunOptions;
import io.troupe.bench.report.Scratch;
import io.troupe.bench.report.WrongResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench copies}: measures the cost of data replication. */
@Command(
    name = "copies",
    description =
        "Measures three data replicas on local OSD processes: writes against one replica, recovery"
            + " of a lost OSD against the disk's speed, and OSD memory use. Needs root, iproute2 and"
            + " /dev/fuse.",
    mixinStandardHelpOptions = true)
public final class CopiesBench implements Callable<Integer> {
  /** The available measurements. */
  enum Work {
    REBUILD,
    WRITES,
    MEMORY
  }

  @Mixin private RunOptions options = new RunOptions();
  @Mixin private DirectoryOption directory = new DirectoryOption();

  @Option(
      names = "--work",
      split = ",",
      description = "workloads to run: ${COMPLETION-CANDIDATES} (default: all)")
  private List<Work> works = List.of(Work.values());

  @Option(names = "--mib", description = "MiB of data for REBUILD (default: ${DEFAULT-VALUE})")
  private int mib = 4096;

  @Option(names = "--files", description = "number of files for MEMORY (default: ${DEFAULT-VALUE})")
  private int files = 80_000;

  @Option(names = "--closed", description = "secure the cluster with keys and TLS")
  private boolean closed;

  @Override
  public Integer call() throws Exception {
    Scratch scratch = directory.scratch();
    try (Cluster cluster =
        Cluster.start(Cluster.Layout.FOR_SPEED, closed, scratch.root().toRealPath())) {
      Path three = volume(cluster, "three", 3);
      // Runs first because it relies on segment sizes, which do not shrink when files are deleted.
      if (works.contains(Work.REBUILD)) {
        new Rebuild(cluster, three, scratch.root()).run(mib, options.limit(10));
      }
      if (works.contains(Work.WRITES)) {
        writes(volume(cluster, "one", 1), three);
      }
      if (works.contains(Work.MEMORY)) {
        new Memory(cluster, three).run(files);
      }
      System.out.println("copies: " + cluster.compareCopies("three"));
    } catch (WrongResult | IOException | IllegalStateException e) {
      System.out.println("WRONG: " + e.getMessage());
      System.out.println("data and logs of the nodes are in " + scratch.root());
      return 1;
    }
    scratch.close();
    return 0;
  }

  private static Path volume(Cluster cluster, String name, int replicas)
      throws IOException, InterruptedException {
    cluster.run("mkvol", name, "--replicas", Integer.toString(replicas));
    return cluster.mountFromOutside(name);
  }

  private void writes(Path one, Path three) throws Exception {
    Duration limit = options.limit(5);
    Contest contest = new Contest("copies", "1 copy", "3 copies");
    contest.add(
        "4 KiB write and fsync", () -> Writes.small(one, limit), () -> Writes.small(three, limit));
    contest.add("sequential write", () -> Writes.large(one), () -> Writes.large(three));
    options.run(contest, true);
  }
}
