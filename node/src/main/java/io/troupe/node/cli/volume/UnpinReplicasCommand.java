package io.troupe.node.cli.volume;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.id.FileId;
import io.troupe.gateway.cache.ReplicaCompleteness;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParentCommand;

/** {@code troupe replicas unpin PATH}. */
@Command(
    name = "unpin",
    description =
        "Let caches evict a file or directory tree again. Its data stays cached until the space is needed.",
    mixinStandardHelpOptions = true)
public final class UnpinReplicasCommand implements Callable<Integer> {
  @ParentCommand private @Nullable ReplicaCountCommand parent;
  @Mixin private final ReplicaTreeOptions options = new ReplicaTreeOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (ReplicaTree tree = ReplicaTree.open(options, parent)) {
      ReplicaTree.Summary summary;
      try (ProgressBar bar = ProgressBar.start("Unpinning", "file", options.json)) {
        summary =
            tree.apply(
                Map.of(options.path, tree.top),
                (inode, site) ->
                    AsyncResultCombinators.map(
                        tree.fs.readOnlyReplicas().unpin(inode, site),
                        done -> ReplicaCompleteness.NOTHING),
                bar.progress()::addFile);
      }
      unpinDeletedFiles(tree);
      System.out.println(
          options.json
              ? JsonOutput.of(
                  Map.of("files", summary.files(), "failed", summary.failed(), "sites", tree.sites))
              : Pluralizer.count(summary.files(), "file")
                  + " unpinned in site "
                  + ReplicaTree.labels(tree.sites)
                  + SetReplicaCountCommand.failures(summary.failed()));
      return summary.exitStatus();
    }
  }

  /**
   * No walk finds the pins of deleted files, so only the caches can end those of a whole volume.
   */
  private static void unpinDeletedFiles(ReplicaTree tree) throws InterruptedException {
    if (tree.top.inode() == FileId.ROOT_INODE
        && ClusterFeature.SAFE_WRITE_BACK.isEnabled(
            tree.troupe.awaitWithRetry(tree.troupe.client()::clusterView))) {
      for (String site : tree.sites) {
        var unused =
            tree.troupe
                .await(tree.fs.readOnlyReplicas().unpinVolume(tree.fs.volume(), site))
                .orThrow();
      }
    }
  }
}
