package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.locks.FileLockBackend;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * Connects a volume's file locks to the MRC and to the client's open files.
 *
 * @param refreshAttributes fetches the current attributes of an inode
 */
record MrcLockClient(
    VolumeId volume,
    ClusterRpcClient cluster,
    MetadataRpcClient mrc,
    FileOpener opener,
    OpenFileTable files,
    FileFlusher flusher,
    LostLockIoGuard fence,
    LongFunction<CompletionStage<Result<Attributes>>> refreshAttributes)
    implements FileLockBackend {
  private PartitionId partition(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  @Override
  public CompletionStage<Result<Boolean>> claim(long inode, long number) {
    if (!SnapshotInodeNumbers.isLive(inode)) {
      return ok(false); // nobody can change the file, so its locks stay within this client
    }
    var claimed = fence.withLease(inode, () -> opener.claimLocks(inode, number));
    return then(
        claimed, isNew -> isNew ? map(refreshAttributes.apply(inode), a -> true) : ok(false));
  }

  @Override
  public void onLocksLost(long inode, List<Lock> locks) {
    fence.onLocksLost(inode, locks);
  }

  @Override
  public boolean isLost(long inode) {
    return fence.isLost(inode);
  }

  @Override
  public boolean isOpen(long inode) {
    return files.isOpen(inode);
  }

  @Override
  public void share(long inode) {
    opener.openTracker().dropLockClaim(partition(inode), inode);
  }

  @Override
  public boolean mayShare(long inode) {
    return SnapshotInodeNumbers.isLive(inode);
  }

  @Override
  public CompletionStage<Result<Done>> publish(long inode) {
    OpenInode open = files.ofInode(inode);
    return open == null ? done() : flusher.publish(open);
  }

  /**
   * Refreshes the attributes after a grant, so that the new owner sees the previous owners' writes.
   */
  @Override
  public CompletionStage<Result<FileLockReply>> update(
      long inode, long number, List<Lock> held, List<FileLockRequest> requests) {
    long epoch = opener.openTracker().leases().epoch(partition(inode));
    Optional<PartitionServerIncarnation> incarnation =
        opener.openTracker().incarnation(partition(inode));
    if (incarnation.isEmpty() || opener.openTracker().hasStrayClose(partition(inode), inode)) {
      return failed(
          Errno.EAGAIN,
          "cannot update locks until this client has registered its open files with the MRC again");
    }
    CompletionStage<Result<FileLockReply>> reply =
        cluster.askVolume(
            partition(inode),
            r ->
                new VolumeCommand.TellLocks(
                    inode,
                    incarnation.get(),
                    opener.openTracker().session(),
                    number,
                    held,
                    requests,
                    r,
                    epoch));
    return reply.thenCompose(
        answer ->
            answer instanceof Result.Ok<FileLockReply>(FileLockReply t) && !t.granted().isEmpty()
                ? refreshAttributes.apply(inode).thenApply(a -> answer)
                : CompletableFuture.completedFuture(answer));
  }

  @Override
  public CompletionStage<Result<List<Lock>>> findConflicts(long inode, Lock requested) {
    return mrc.ask(
        partition(inode),
        r -> new VolumeCommand.FindLock(inode, opener.openTracker().session(), requested, r));
  }
}
