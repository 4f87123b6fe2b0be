package io.troupe.gateway.admin;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryUsagePage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.data.FileAllocationQueries;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The metadata requests of the commands that examine one volume or manage its trash. They need no
 * session, and are retried across a failover. Thread-safe.
 */
public final class VolumeAdmin {
  private final ClusterRpcClient cluster;
  private final VolumeId volume;
  private final MetadataRpcClient mrc;

  public VolumeAdmin(ClusterRpcClient cluster, VolumeId volume, RetryExecutor retry) {
    this.cluster = cluster;
    this.volume = volume;
    this.mrc = new MetadataRpcClient(cluster, retry, MetadataDurability.ALWAYS);
  }

  /** Returns the directory that this client's key shows as the root. */
  public long root() {
    return cluster.grant().map(ClientKeyPermissions::root).orElse(FileId.ROOT_INODE);
  }

  /** Returns the cluster as this client last saw it. */
  public ClusterView lastView() {
    return cluster.view();
  }

  public PartitionId rootPartition() {
    return partitionOf(root());
  }

  private PartitionId partitionOf(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  public CompletionStage<Result<Attributes>> lookup(long directory, Name name) {
    return mrc.ask(partitionOf(directory), r -> new VolumeCommand.Lookup(directory, name, r));
  }

  public CompletionStage<Result<AttributesAndLayout>> describe(long inode) {
    return mrc.ask(partitionOf(inode), r -> new VolumeCommand.Describe(inode, r));
  }

  public CompletionStage<Result<DirectoryUsagePage>> sum(long directory, long afterCookie) {
    return ask(
        ClusterFeature.USAGE_REPORTS,
        partitionOf(directory),
        r -> new VolumeCommand.SumDirectory(directory, afterCookie, r));
  }

  /** Asks the OSDs for the size of a file without its holes. It is not retried. */
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file, ReplicaLocationList layout) {
    return new FileAllocationQueries(cluster, mrc)
        .countAllocatedBytes(new FileId(volume, file.inode()), layout, file.sizeBytes());
  }

  public CompletionStage<Result<VolumeUsage>> usage(PartitionId partition) {
    return mrc.ask(partition, VolumeCommand.GetUsage::new);
  }

  public CompletionStage<Result<List<Quota>>> quotas(
      PartitionId partition, Optional<Account> after) {
    return mrc.ask(partition, r -> new VolumeCommand.ListQuotas(after, r));
  }

  public CompletionStage<Result<SnapshotList>> snapshots() {
    return ask(
        ClusterFeature.SNAPSHOTS,
        partitionOf(FileId.ROOT_INODE),
        r -> new VolumeCommand.Snapshots(new SnapshotRequest.ListAll(r)));
  }

  /** See {@link StoreSnapshotRequest.Measure}. It is not retried. */
  public CompletionStage<Result<StoreSnapshotRequest.Measured>> measureSnapshots(
      OsdId store, Optional<byte[]> position) {
    return cluster.askReplica(
        store,
        new FileId(volume, FileId.ROOT_INODE),
        r -> new ReplicaCommand.Snapshots(new StoreSnapshotRequest.Measure(position, r)));
  }

  public CompletionStage<Result<Attributes>> setMtime(long inode, FileTime mtime) {
    return mrc.once(
        partitionOf(inode),
        r -> new VolumeCommand.SetAttributes(inode, AttributeChange.NONE.withMtime(mtime), r));
  }

  /** See {@link TrashRequest.SetRetention}. */
  public CompletionStage<Result<Done>> setTrashRetention(Duration retention) {
    return askTrash(
        partitionOf(FileId.ROOT_INODE), r -> new TrashRequest.SetRetention(retention, r));
  }

  public CompletionStage<Result<TrashUsage>> trashUsage(PartitionId partition) {
    return askTrash(partition, TrashRequest.GetUsage::new);
  }

  /** See {@link TrashRequest.ListEntries}. */
  public CompletionStage<Result<TrashPage>> listTrash(long directory, long beforeMicros) {
    return askTrash(
        partitionOf(directory),
        r -> new TrashRequest.ListEntries(directory, beforeMicros, TrashRequest.MAX_PAGE, r));
  }

  /** Restores an entry that {@link #listTrash} has returned, under this name. */
  public CompletionStage<Result<Attributes>> restore(long directory, TrashEntry entry, Name name) {
    // For a restricted key, the retry of a success no longer finds the entry.
    return AsyncResultCombinators.recover(
        mrc.<Attributes>once(
            partitionOf(directory),
            r ->
                new VolumeCommand.Restore(
                    directory, entry.removedMicros(), entry.inode(), name, r)),
        Errno.ENOENT,
        missing ->
            lookup(directory, name)
                .thenApply(
                    found ->
                        found instanceof Result.Ok<Attributes>(var a) && a.inode() == entry.inode()
                            ? found
                            : missing));
  }

  /** Purges an entry that {@link #listTrash} has returned. Succeeds if it is already gone. */
  public CompletionStage<Result<Done>> purge(long directory, TrashEntry entry) {
    return AsyncResultCombinators.recover(
        mrc.<Done>once(
            partitionOf(directory),
            r -> new VolumeCommand.PurgeTrash(directory, entry.removedMicros(), entry.inode(), r)),
        Errno.ENOENT,
        _ -> AsyncResultCombinators.done());
  }

  private <T> CompletionStage<Result<T>> askTrash(
      PartitionId partition, Function<ActorRef<Result<T>>, TrashRequest> request) {
    return ask(ClusterFeature.TRASH, partition, r -> new VolumeCommand.Trash(request.apply(r)));
  }

  private <T> CompletionStage<Result<T>> ask(
      ClusterFeature feature,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return feature.isEnabled(cluster.view())
        ? mrc.ask(partition, command)
        : UpgradeRequired.refusal();
  }
}
