package io.troupe.node.cli.volume;

import io.troupe.gateway.cache.ReplicaCompleteness;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParentCommand;

/** {@code troupe replicas list PATH}. */
@Command(
    name = "list",
    description = "Show how much of a file or directory tree the caches of each site hold.",
    mixinStandardHelpOptions = true)
public final class ListReplicasCommand implements Callable<Integer> {
  private static final String ROW = "%-16s %8s %10s %10s %10s%n";

  @ParentCommand private @Nullable ReplicaCountCommand parent;
  @Mixin private final ReplicaTreeOptions options = new ReplicaTreeOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    ReplicaTree.Summary summary;
    try (ReplicaTree tree = ReplicaTree.open(options, parent);
        ProgressBar bar = ProgressBar.start("Listing", "file", options.json)) {
      summary =
          tree.apply(
              Map.of(options.path, tree.top),
              tree.fs.readOnlyReplicas()::completeness,
              bar.progress()::addFile);
    }
    if (options.json) {
      System.out.println(summary.toJson());
    } else {
      System.out.printf(ROW, "SITE", "COMPLETE", "CACHED", "PINNED", "TOTAL");
      summary
          .bySite()
          .forEach(
              (site, found) ->
                  System.out.printf(
                      ROW,
                      ReplicaTree.label(site),
                      percent(found) + " %",
                      ByteSize.format(found.cachedBytes()),
                      ByteSize.format(found.pinnedBytes()),
                      ByteSize.format(found.totalBytes())));
    }
    return summary.exitStatus();
  }

  /** Rounds down, so that only a complete replica shows 100. */
  private static long percent(ReplicaCompleteness found) {
    return found.totalBytes() == 0 ? 100 : found.cachedBytes() * 100 / found.totalBytes();
  }
}
