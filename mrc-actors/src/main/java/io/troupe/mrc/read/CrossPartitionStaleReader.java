package io.troupe.mrc.read;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads other partitions from any replica, preferably the local one, to resolve the remote entries
 * that a relaxed read finds.
 *
 * @param maxAge see {@link VolumeCommand.Relaxed}
 * @param timeout the timeout of one request
 */
public record CrossPartitionStaleReader(
    Entities entities, ClusterViewCache dirViewCache, Duration maxAge, Duration timeout)
    implements DirectoryEntryResolver.RemotePartitions {
  @Override
  public void forward(PartitionId partition, VolumeCommand.Read read) {
    Optional<NodeId> node = replicaNode(partition);
    if (node.isPresent()) {
      entities.tell(node.get(), partition, relaxedIfReplicated(partition, read));
    } else {
      read.refuse(Errno.EAGAIN, "no replica of partition " + partition + " is online");
    }
  }

  @Override
  public CompletionStage<Result<List<Attributes>>> attributes(
      PartitionId partition, List<Long> inodes) {
    return replicaNode(partition)
        .map(
            node ->
                entities.<Result<List<Attributes>>>ask(
                    node,
                    partition,
                    r -> relaxedIfReplicated(partition, new VolumeCommand.FollowAll(inodes, r)),
                    timeout))
        .orElseGet(() -> CompletableFuture.completedFuture(Result.failed(Errno.EAGAIN)));
  }

  private Optional<PartitionRecord> record(PartitionId partition) {
    return dirViewCache.view().partition(partition);
  }

  /** An unreplicated partition is always current, so it gets a plain read. */
  private VolumeCommand relaxedIfReplicated(PartitionId partition, VolumeCommand.Read read) {
    return record(partition).filter(PartitionRecord::isReplicated).isPresent()
        ? new VolumeCommand.Relaxed(maxAge, read)
        : read;
  }

  private Optional<NodeId> replicaNode(PartitionId partition) {
    List<NodeId> members = record(partition).map(PartitionRecord::members).orElse(List.of());
    return members.contains(dirViewCache.self())
        ? Optional.of(dirViewCache.self())
        : members.stream().filter(m -> dirViewCache.view().isOnline(m)).findFirst();
  }
}
