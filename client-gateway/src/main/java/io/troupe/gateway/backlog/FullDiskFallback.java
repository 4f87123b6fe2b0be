package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Lets a program delete a tree while the write-back queue waits for a full OSD. Calls that need a
 * flush of that queue fail with ENOSPC. This class answers those that {@code rm -r} needs, from the
 * queue or from the MRC. Each method returns the given failure if it has no answer. Confined to the
 * gateway actor.
 *
 * @param flushers finds the write-back queue of an inode's partition
 */
record FullDiskFallback(
    MetadataWriteBack.WriteBackContext context,
    LongFunction<Optional<MetadataWriteBackFlusher>> flushers) {
  /** An unlink or an rmdir. */
  record Removal(long parent, Name name, boolean isDirectory, IdempotencyRecord idempotency) {
    VolumeCommand.Repeatable command(ActorRef<Result<Done>> replyTo) {
      return isDirectory
          ? new VolumeCommand.RemoveDirectory(parent, name, replyTo)
          : new VolumeCommand.Unlink(parent, name, replyTo);
    }
  }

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
    QueuedPredictions before = queued(parent).copy();
    Optional<Long> target = before.target(parent, name);
    if (target.isPresent()) {
      return newInode(target.get(), full);
    }
    return context
        .mrc()
        .<Attributes>read(partition(parent), r -> new VolumeCommand.Lookup(parent, name, r))
        .thenApply(
            found ->
                found instanceof Result.Ok<Attributes>(Attributes a)
                        && before.changesAtMostEntriesOf(a.inode())
                        && queued(a.inode()).changesAtMostEntriesOf(a.inode())
                    ? found
                    : full);
  }

  CompletionStage<Result<DirectoryPage>> list(
      long directory, long afterCookie, int maxEntries, Result<DirectoryPage> full) {
    // A flush during the request must not hide entries from both the page and the queue.
    QueuedPredictions before = queued(directory).copy();
    CompletionStage<Result<DirectoryPage>> stored =
        before.creation(directory).orElse(null) instanceof BufferedMetadataChange.Make made
            ? ok(new DirectoryPage(List.of(), made.parent(), true, afterCookie))
            : context
                .mrc()
                .read(
                    partition(directory),
                    r -> new VolumeCommand.ReadDirectory(directory, afterCookie, maxEntries, r));
    return then(
        stored,
        page -> {
          Optional<DirectoryPage> merged = before.overlay(directory, afterCookie, page);
          return merged.filter(p -> p.entries().isEmpty() && !p.last()).isPresent()
              ? list(directory, page.next(), maxEntries, full)
              : completedFuture(merged.map(Result::ok).orElse(full));
        });
  }

  /**
   * Queues the removal behind the changes that it depends on. Without such changes it goes to the
   * MRC at once, where it frees space.
   *
   * @param mrc the client that holds the mount's delegations
   */
  CompletionStage<Result<Done>> remove(
      Removal removal, MetadataRpcClient mrc, Result.Failed<Done> full) {
    if (context.holder().behind().isEmpty()) {
      return completedFuture(full); // the MRC's own disk is full
    }
    return then(
        lookup(removal.parent(), removal.name(), full.as()),
        found -> {
          if (!context.holder().isDeferred(found.inode())) {
            return removeAtMrc(removal, mrc);
          }
          if (found.isDirectory() != removal.isDirectory()) {
            return completedFuture(full);
          }
          if (found.isDirectory()) {
            return enqueueIfEmpty(removal, found, full);
          }
          return completedFuture(
              queued(removal.parent())
                      .attributes(removal.parent())
                      .filter(parent -> found.nlink() == 1 && enqueue(removal, found, parent))
                      .isPresent()
                  ? Result.ok(Done.DONE)
                  : full);
        });
  }

  /** The MRC's reply lacks the queued changes of the parent, so it must not stay in the cache. */
  private CompletionStage<Result<Done>> removeAtMrc(Removal removal, MetadataRpcClient mrc) {
    PartitionId partition = partition(removal.parent());
    return mrc.about(DelegationCacheKeys.ofName(removal.parent(), removal.name()))
        .once(partition, removal.idempotency(), removal::command)
        .whenComplete((result, failure) -> context.holder().misled(partition.number()));
  }

  private CompletionStage<Result<Done>> enqueueIfEmpty(
      Removal removal, Attributes directory, Result.Failed<Done> full) {
    long parent = removal.parent();
    return then(
        list(directory.inode(), 0, 1, full.as()),
        page -> {
          if (!page.entries().isEmpty()) {
            return failed(Errno.ENOTEMPTY);
          }
          Optional<Attributes> predicted = queued(parent).attributes(parent);
          CompletionStage<Result<Attributes>> ofParent =
              predicted.isPresent()
                  ? ok(predicted.get())
                  : context
                      .mrc()
                      .read(partition(parent), r -> new VolumeCommand.GetAttributes(parent, r));
          return then(
              ofParent, a -> enqueue(removal, directory, a) ? done() : completedFuture(full));
        });
  }

  /** The change names the inode, and so cannot remove another client's file. */
  private boolean enqueue(Removal removal, Attributes removed, Attributes directory) {
    long parent = removal.parent();
    long inode = removed.inode();
    OptionalInt uid = removal.idempotency().uid();
    QueuedPredictions queued = queued(parent);
    boolean mayQueue =
        removal.isDirectory()
            ? queued.attributes(inode).isPresent()
                && ClusterFeature.BATCHES.isEnabled(context.cluster().view())
            : queued.newInode(inode).isPresent();
    // Only the MRC knows what a restricted key allows a user other than the creator.
    if (!mayQueue
        || (context.cluster().isLimited()
            && queued.creation(inode).filter(made -> made.uid().equals(uid)).isEmpty())) {
      return false;
    }
    MetadataWriteBackFlusher flusher = flushers.apply(parent).orElseThrow();
    FileTime now = flusher.notBeforeLast(FileTime.of(context.clock().instant()));
    PredictedMetadataChange change =
        removal.isDirectory()
            ? PredictedMetadataChange.ofRemoveDirectory(
                new BufferedMetadataChange.RemoveDirectory(now, parent, removal.name(), inode, uid),
                removed,
                directory)
            : PredictedMetadataChange.ofUnlink(
                new BufferedMetadataChange.Unlink(now, parent, removal.name(), inode, uid),
                removed,
                directory);
    if (!flusher.addRemoval(change, removal.idempotency())) {
      return false;
    }
    flusher.extendWaits(); // a waiting link or recall must not find the file without its data
    context.holder().deferredUnclaimed(PartitionId.numberOf(parent), change);
    context.opens().get().unlinked(inode);
    flusher.sendOrSchedule();
    return true;
  }
}
