package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Lets a program delete a new file that waits for a full OSD after the mount has lost its
 * delegations. Calls in that directory wait for the write-back queue, and so fail with ENOSPC. This
 * class answers those that rm(1) needs, from the queue or from the MRC. Each method returns the
 * given failure if it has no answer. Confined to the gateway actor.
 *
 * @param flushers finds the write-back queue of an inode's partition
 */
record FullDiskFallback(
    MetadataWriteBack.WriteBackContext context,
    LongFunction<Optional<MetadataWriteBackFlusher>> flushers) {
  private PartitionId partition(long inode) {
    return PartitionId.ofInode(context.volume(), inode);
  }

  private QueuedPredictions queued(long inode) {
    return flushers
        .apply(inode)
        .map(MetadataWriteBackFlusher::predictions)
        .orElseGet(QueuedPredictions::new);
  }

  /** A directory's permissions are current; its times and link count lack the queued entries. */
  <T> CompletionStage<Result<T>> readInode(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Read> command, Result<T> full) {
    return queued(inode).changesOnlyEntriesOf(inode)
        ? context.mrc().read(partition(inode), command)
        : completedFuture(full);
  }

  CompletionStage<Result<Attributes>> newInode(long inode, Result<Attributes> full) {
    return completedFuture(queued(inode).newInode(inode).map(Result::ok).orElse(full));
  }

  CompletionStage<Result<Attributes>> lookup(long parent, Name name, Result<Attributes> full) {
    Optional<Long> target = queued(parent).target(parent, name);
    if (target.isPresent()) {
      return newInode(target.get(), full);
    }
    return context
        .mrc()
        .<Attributes>read(partition(parent), r -> new VolumeCommand.Lookup(parent, name, r))
        .thenApply(
            found ->
                found instanceof Result.Ok<Attributes>(Attributes a)
                        && queued(parent).changesOnlyEntriesOf(a.inode())
                    ? found
                    : full);
  }

  /** Queues the unlink, which names the inode and so cannot remove another client's file. */
  CompletionStage<Result<Done>> unlink(
      long parent, Name name, IdempotencyRecord idempotency, Result<Done> full) {
    QueuedPredictions queued = queued(parent);
    Optional<Attributes> file =
        queued
            .target(parent, name)
            .flatMap(queued::newInode)
            .filter(a -> a.nlink() == 1 && context.opens().get().hasBufferedWrites(a.inode()));
    if (file.isEmpty()) {
      return completedFuture(full);
    }
    long inode = file.get().inode();
    if (context.cluster().isLimited()
        && !queued.creation(inode).orElseThrow().uid().equals(idempotency.uid())) {
      return completedFuture(full); // only the MRC knows what the key allows another user
    }
    MetadataWriteBackFlusher flusher = flushers.apply(parent).orElseThrow();
    FileTime now = flusher.notBeforeLast(FileTime.of(context.clock().instant()));
    var unlink = new BufferedMetadataChange.Unlink(now, parent, name, inode, idempotency.uid());
    var change =
        PredictedMetadataChange.ofUnlink(
            unlink, file.get(), queued.attributes(parent).orElseThrow());
    if (!flusher.add(change, false, idempotency)) {
      return completedFuture(full);
    }
    flusher.extendWaits(); // a waiting link or recall must not find the file without its data
    context.holder().deferredUnclaimed(PartitionId.numberOf(parent), change);
    context.opens().get().unlinked(inode);
    flusher.sendOrSchedule();
    return done();
  }
}
