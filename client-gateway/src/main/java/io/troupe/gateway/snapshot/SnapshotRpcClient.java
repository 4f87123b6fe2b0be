package io.troupe.gateway.snapshot;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends the requests about one volume's snapshots, with retries. Any thread may call it.
 *
 * @param mrc must not use delegations or wait for metadata write-back, because a snapshot never
 *     changes
 */
public record SnapshotRpcClient(
    VolumeId volume, ClusterRpcClient cluster, MetadataRpcClient mrc, RetryExecutor retry) {
  /** Whether all nodes of the cluster know snapshots. */
  public boolean isSupported() {
    return ClusterFeature.SNAPSHOTS.isEnabled(cluster.view());
  }

  /** Whether all nodes can store a directory name, a time zone and a delay of the retention. */
  boolean supportsSettings() {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view());
  }

  <T> CompletionStage<Result<T>> askCoordinator(
      Function<ActorRef<Result<T>>, SnapshotRequest> request) {
    return ask(new PartitionId(volume, 0), request);
  }

  <T> CompletionStage<Result<T>> ask(
      PartitionId partition, Function<ActorRef<Result<T>>, SnapshotRequest> request) {
    return ifSupported(
        () -> mrc.ask(partition, r -> new VolumeCommand.Snapshots(request.apply(r))));
  }

  /** Sends a read to the partition of the inode, to be answered from the snapshot. */
  public <T> CompletionStage<Result<T>> readAt(
      int snapshot, long inode, Function<ActorRef<Result<T>>, VolumeCommand.Read> read) {
    return ifSupported(
        () ->
            mrc.ask(
                PartitionId.ofInode(volume, inode),
                r -> new VolumeCommand.At(snapshot, read.apply(r))));
  }

  /** Unlike the other methods, this one is confined to the gateway actor. */
  <T> CompletionStage<Result<T>> askStore(
      OsdId store, Function<ActorRef<Result<T>>, StoreSnapshotRequest> request) {
    FileId root = new FileId(volume, FileId.ROOT_INODE);
    return ifSupported(
        () ->
            retry.whileUnanswered(
                () ->
                    cluster
                        .<T>askReplica(
                            store, root, r -> new ReplicaCommand.Snapshots(request.apply(r)))
                        .thenApply(SnapshotRpcClient::eagainIfTransient)));
  }

  /** Reports the transient errors of an OSD as EAGAIN. */
  static <T> Result<T> eagainIfTransient(Result<T> result) {
    return result instanceof Result.Failed<T>(Errno errno, String detail)
            && (errno == Errno.EBUSY || errno == Errno.ETIMEDOUT || errno == Errno.EREMCHG)
        ? Result.failed(Errno.EAGAIN, detail)
        : result;
  }

  /**
   * Returns the partitions that hold the inodes from the given one on, in ascending order. It
   * blocks to ask the first partition, because a scan by an old view would silently omit added
   * ones.
   */
  List<PartitionId> partitionsFrom(long inode) {
    int count =
        countsPartitions()
            ? PrefetchingPageIterator.await(
                mrc.<Integer>ask(
                    new PartitionId(volume, 0), r -> new VolumeCommand.CountPartitions(false, r)))
            : listedPartitions().size();
    return IntStream.range(PartitionId.numberOf(inode), count)
        .mapToObj(number -> new PartitionId(volume, number))
        .toList();
  }

  boolean countsPartitions() {
    return ClusterFeature.ADDED_PARTITIONS.isEnabled(cluster.view());
  }

  /** Returns the partitions in the cached view. */
  List<PartitionId> listedPartitions() {
    return cluster
        .view()
        .volume(volume)
        .orElseThrow(() -> new FsException(Errno.ESTALE, "the volume was removed"))
        .partitionIds();
  }

  private <T> CompletionStage<Result<T>> ifSupported(Supplier<CompletionStage<Result<T>>> request) {
    return isSupported() ? request.get() : UpgradeRequired.refusal();
  }
}
