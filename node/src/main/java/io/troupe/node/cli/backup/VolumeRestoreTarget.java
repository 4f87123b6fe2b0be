package io.troupe.node.cli.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.typesafe.config.Config;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.backup.Futures;
import io.troupe.backup.restore.RestoreTarget;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.succession.Succession;
import io.troupe.node.cli.output.CommandFailedException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A new volume of the cluster as the target of a restore.
 *
 * @param keepsReplicaCounts false if all files get the volume's replica count
 */
record VolumeRestoreTarget(VolumeFileSystem fileSystem, boolean keepsReplicaCounts)
    implements RestoreTarget {
  /** A restore caches nothing outside the client. */
  private static final class NoCache implements OuterCache {
    @Override
    public CompletionStage<Void> recalled(List<Long> cacheKeys, boolean changed) {
      return completedFuture(null);
    }

    @Override
    public CompletionStage<Void> lost(int partition) {
      return completedFuture(null);
    }
  }

  /**
   * Enables delegations and write-back, as a mount does, so that creates and small writes reach the
   * servers in batches.
   */
  void enableWriteBack(TroupeClient client, Config config) {
    Path directory = Path.of(config.getString("troupe.stream.directory"));
    fileSystem.keepBacklogsIn(
        client.shelf(fileSystem.volume(), directory),
        config.getBoolean("troupe.fuse.metadata-write-back"));
    fileSystem.keepWritesIn(
        client.journals(fileSystem.volume(), directory),
        config.getBoolean("troupe.fuse.write-back"));
    fileSystem.succession().ifPresent(Succession::begin);
    fileSystem.delegations().takeFor(new NoCache());
  }

  @Override
  public void setNewFileReplicas(long directory, int replicas) {
    if (keepsReplicaCounts) {
      if (Futures.join(fileSystem.prepareReplicas(replicas))
          instanceof Result.Failed<Done> failed) {
        throw new CommandFailedException(
            "a directory needs %s (%s); use --replicas on a smaller cluster"
                .formatted(
                    replicas > Redundancy.MAX_COPIES
                        ? new Redundancy(replicas)
                        : replicas + " replicas",
                    failed.detail()));
      }
      Futures.await(fileSystem.setNewFileReplicas(directory, replicas));
    }
  }

  @Override
  public void setSnapshotDirectory(String name) {
    Futures.await(fileSystem.snapshotDirectory().set(name));
  }

  @Override
  public void setQuota(Account account, Amount limit) throws InterruptedException {
    fileSystem.quotas().set(account, limit);
  }
}
