package io.troupe.gateway.watch;

import static io.troupe.actors.ask.AsyncResultCombinators.recover;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.concurrent.CompletionStage;

/** Fetches the change feeds of a volume's partitions from the MRCs. */
public record Feeds(VolumeId volume, ClusterRpcClient cluster, MetadataRpcClient mrc)
    implements ChangeFeedSource {
  @Override
  public String name() {
    return volume.toString().substring(0, 8);
  }

  @Override
  public int partitions() {
    return cluster
        .view()
        .volume(volume)
        .orElseThrow(() -> new FsException(Errno.ESTALE, "the volume was removed"))
        .partitionIds()
        .size();
  }

  @Override
  public CompletionStage<Result<Notices>> notices(int partition, long from, boolean waits) {
    if (!mrc.mailbox().isCurrent()) {
      return mrc.mailbox().forward(new AdminRequest.PollFeed(partition, from, waits));
    }
    return poll(new PartitionId(volume, partition), from, waits);
  }

  private CompletionStage<Result<Notices>> poll(PartitionId id, long from, boolean waits) {
    CompletionStage<Result<Notices>> first =
        cluster.askVolume(id, r -> new VolumeCommand.Watch(from, waits, r));
    // The attempt timeout may be shorter than the Volume's long poll, so retry without waiting.
    return recover(
        first, Errno.EAGAIN, f -> mrc.ask(id, r -> new VolumeCommand.Watch(from, false, r)));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> list(long directory, long afterCookie) {
    return mrc.ask(
        PartitionId.ofInode(volume, directory),
        r -> new VolumeCommand.ReadDirectory(directory, afterCookie, 1_000, r));
  }
}
