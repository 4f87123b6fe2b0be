package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.both;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.backlog.RejectedMetadataChangeTracker;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Implements fsync(2) and syncfs(2), which also report the buffered changes that an MRC has
 * refused.
 *
 * @param lossesFound see {@link InodeFileSystem#lossesFoundBySync}
 */
record FsyncOperations(
    VolumeId volume,
    MetadataRpcClient mrc,
    PartitionBroadcaster partitions,
    FileHandleOperations calls,
    FileFlusher flush,
    MetadataWriteBack metadataWriteBack,
    LostLockIoGuard fence,
    RejectedMetadataChangeReporter refusals,
    AtomicLong lossesFound) {
  CompletionStage<Result<Done>> syncFile(long handle, FlushDurabilityLevel level) {
    IdempotencyRecord idempotency =
        mrc.mailbox().memo(); // the fence may continue in a later message
    return fence
        .guardHandle(handle, () -> calls.fsync(handle, level, idempotency))
        .thenApply(r -> refusals.fileSynced(handle, r));
  }

  CompletionStage<Result<Done>> syncDirectory(long inode) {
    PartitionId partition = PartitionId.ofInode(volume, inode);
    var flushed = metadataWriteBack.flushDirectory(inode);
    return then(flushed, isSynced -> isSynced ? done() : mrc.sync(partition))
        .thenApply(
            r ->
                flush.takeLoss(new FileId(volume, inode))
                    ? RejectedMetadataChangeTracker.<Done>error(inode)
                    : r)
        .thenApply(r -> refusals.inodeSynced(inode, r));
  }

  /** Syncs the metadata after the data, even if that has failed. */
  CompletionStage<Result<Done>> syncVolume() {
    var data = calls.sync().thenApply(this::countLoss);
    var metadata = data.thenCompose(synced -> syncMetadata());
    return both(data, metadata).thenApply(this::withRefusals);
  }

  private Result<Done> countLoss(FileHandleOperations.SyncOutcome outcome) {
    if (outcome.hasFoundLoss()) {
      lossesFound.incrementAndGet();
    }
    return outcome.result();
  }

  private Result<Done> withRefusals(Result<Done> synced) {
    if (synced instanceof Result.Failed<Done> || !refusals.takeVolumeRefusal()) {
      return synced;
    }
    lossesFound.incrementAndGet();
    return Result.failed(
        Errno.EIO, "the MRC has refused buffered changes; see event=conflict in the mount's log");
  }

  CompletionStage<Result<Done>> syncMetadata() {
    return map(partitions.askAll(mrc::sync), all -> Done.DONE);
  }
}
