package io.troupe.gateway.fs;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.locks.LockPort;
import io.troupe.gateway.opens.Handles;
import io.troupe.gateway.opens.Opener;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * Connects a volume's file locks to the MRC and to the client's open files.
 *
 * @param look fetches the current attributes of an inode
 */
record LocksAtMrc(
    VolumeId volume,
    ClusterPort cluster,
    Mrc mrc,
    Opener opener,
    Handles files,
    Flush flush,
    LockFence fence,
    LongFunction<CompletionStage<Result<Attributes>>> look)
    implements LockPort {
  private PartitionId partition(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  @Override
  public CompletionStage<Result<Boolean>> claim(long inode, long number) {
    return fence
        .withLease(inode, () -> opener.claimLocks(inode, number))
        .thenCompose(
            claimed ->
                claimed.equals(Result.ok(true))
                    ? look.apply(inode).thenApply(r -> r.map(a -> true))
                    : CompletableFuture.completedFuture(claimed));
  }

  @Override
  public void lost(long inode, List<Lock> locks) {
    fence.lost(inode, locks);
  }

  @Override
  public boolean isLost(long inode) {
    return fence.isLost(inode);
  }

  @Override
  public boolean isOpen(long inode) {
    return files.ofInode(inode) != null;
  }

  @Override
  public void share(long inode) {
    opener.atMrc().sharesLocks(partition(inode), inode);
  }

  @Override
  public boolean mayShare(long inode) {
    return cluster.view().protocol() >= Protocol.LOCKS;
  }

  @Override
  public CompletionStage<Result<Done>> publish(long inode) {
    OpenInode open = files.ofInode(inode);
    return open == null
        ? CompletableFuture.completedFuture(Result.ok(Done.DONE))
        : flush.publish(open);
  }

  /**
   * Refreshes the attributes after a grant, so that the new owner sees the previous owners' writes.
   */
  @Override
  public CompletionStage<Result<LocksTold>> tell(
      long inode, long number, List<Lock> held, List<LockWish> wishes) {
    long epoch = opener.atMrc().leases().epoch(partition(inode));
    Optional<Incarnation> serves = opener.atMrc().incarnation(partition(inode));
    if (serves.isEmpty() || opener.atMrc().hasStrayClose(partition(inode), inode)) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EAGAIN, "the opens are being reported again"));
    }
    CompletionStage<Result<LocksTold>> told =
        cluster.askVolume(
            partition(inode),
            r ->
                new VolumeCommand.TellLocks(
                    inode, serves.get(), opener.atMrc().session(), number, held, wishes, r, epoch));
    return told.thenCompose(
        answer ->
            answer instanceof Result.Ok<LocksTold>(LocksTold t) && !t.granted().isEmpty()
                ? look.apply(inode).thenApply(a -> answer)
                : CompletableFuture.completedFuture(answer));
  }

  @Override
  public CompletionStage<Result<List<Lock>>> find(long inode, Lock wanted) {
    return mrc.ask(
        partition(inode),
        r -> new VolumeCommand.FindLock(inode, opener.atMrc().session(), wanted, r));
  }
}
