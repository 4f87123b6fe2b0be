package io.troupe.gateway.actor;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.VolumeCommand;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The gateway actor's requests other than file system operations. A component that is called from
 * outside the actor {@linkplain GatewayMailbox#forward forwards} the call as one of these.
 */
public sealed interface AdminRequest {
  record EnableQuotas(String volumeName) implements AdminRequest {}

  record PollFeed(int partition, long from, boolean waits) implements AdminRequest {}

  record ReturnDelegations() implements AdminRequest {}

  /** Sends a command to an MRC. The client determines which deferred changes are sent first. */
  record AskPartition<T>(
      PartitionClient client,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand> command)
      implements AdminRequest {}

  /** Sends idempotent commands to a volume's partitions. */
  interface PartitionClient {
    <T> CompletionStage<Result<T>> ask(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command);
  }

  record ListSites() implements AdminRequest {}

  record PinFile(long inode, String site, Instant until, LongConsumer progress)
      implements AdminRequest {}

  record GetCompleteness(long inode, String site) implements AdminRequest {}

  record UnpinFile(long inode, String site) implements AdminRequest {}

  record UnpinVolume(VolumeId volume, String site) implements AdminRequest {}

  /** Manages snapshots, or reads one for a backup. */
  sealed interface Snapshots extends AdminRequest {}

  record CreateSnapshot(String name, SnapshotInfo.Origin origin) implements Snapshots {}

  record AwaitSnapshotHidden(int snapshot) implements Snapshots {}

  record MeasureSnapshots(ClusterView view) implements Snapshots {}

  record ListChangedFiles(ClusterView view, int since, int snapshot, long fromInode, int maxFiles)
      implements Snapshots {}

  record ListExtents(
      int snapshot, int since, long inode, ReplicaLocationList layout, int column, long fromObject)
      implements Snapshots {}

  record ReadSnapshotFile(int snapshot, Attributes file, long offset, MemorySegment destination)
      implements Snapshots {}

  record ReadSmallFiles(SnapshotInfo snapshot, List<Attributes> files) implements Snapshots {}
}
