package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.gateway.data.DataWriteBack;
import io.troupe.gateway.data.FileAllocationQueries;
import io.troupe.gateway.data.FileAppender;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.HolePuncher;
import io.troupe.gateway.data.OpenFileIo;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the operations of {@link InodeFileSystem} that take a file handle.
 *
 * @param mayBufferTruncates false if the MRC must see each truncate, for quotas, the audit log or
 *     durability
 */
record FileHandleOperations(
    OpenFileTable files,
    OpenFileIo content,
    DataWriteBack writeBack,
    FileFlusher flush,
    FileOpener opener,
    ClosedFileSyncer closedFiles,
    FileAllocationQueries space,
    WriteMemoryBudget memory,
    InodeAttributeOperations attributes,
    BooleanSupplier mayBufferTruncates) {
  private static final Logger LOG = LoggerFactory.getLogger(FileHandleOperations.class);

  /**
   * The limit of one read or write. The windows of a wide stripe accept this much in reasonable
   * time.
   */
  private static final long MAX_TRANSFER_BYTES = 64L << 20;

  /** With more open files, a rename looks up its own file instead of checking all of them. */
  private static final int MAX_SCANNED_FILES = 1024;

  private static <T> CompletionStage<Result<T>> badHandle(long handle) {
    return CompletableFuture.completedFuture(OpenFileTable.badHandle(handle));
  }

  private static <T> CompletionStage<Result<T>> tooLarge(MemorySegment memory) {
    return failed(
        Errno.EINVAL,
        "offset or length out of range; one call transfers at most "
            + MAX_TRANSFER_BYTES
            + " bytes, not "
            + memory.byteSize());
  }

  CompletionStage<Result<Integer>> read(long handle, long offset, MemorySegment destination) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    if (offset < 0 || destination.byteSize() > MAX_TRANSFER_BYTES) {
      return tooLarge(destination);
    }
    return writeBack.read(open, offset, destination);
  }

  CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearsPrivileges, WriteMode mode) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    if (source.byteSize() == 0) {
      return ok(0);
    }
    if (offset < 0 || source.byteSize() > MAX_TRANSFER_BYTES) {
      return tooLarge(source);
    }
    syncIfMemoryLow(open);
    return withoutPrivileges(open, clearsPrivileges, () -> store(open, offset, source, mode));
  }

  private CompletionStage<Result<Integer>> store(
      OpenInode open, long offset, MemorySegment source, WriteMode mode) {
    return inMode(
        open,
        source,
        mode,
        () ->
            mode == WriteMode.THROUGH
                ? writeBack.writeThrough(open, offset, source)
                : writeBack.write(open, offset, source));
  }

  private <T> CompletionStage<Result<T>> inMode(
      OpenInode open,
      MemorySegment source,
      WriteMode mode,
      Supplier<CompletionStage<Result<T>>> write) {
    long bytes = source.byteSize();
    if (mode != WriteMode.BEFORE_SYNC) {
      return content.growth().timed(open, bytes, write);
    }
    // A write that carries its sync waits for a disk, which striping would not speed up.
    return DataWriteBack.mayCarrySync(bytes)
        ? writeBack.beforeSync(open, write)
        : content.growth().timed(open, bytes, () -> writeBack.beforeSync(open, write));
  }

  /**
   * Syncs early, so that writers need not wait for journal space. A loss is still reported to the
   * handles.
   */
  private void syncIfMemoryLow(OpenInode open) {
    syncClosedFilesIfMemoryLow();
    if (memory.isHalfFull() && open.hasUncommittedWrites() && !open.isFlushing()) {
      var unused = flush.flush(open, FlushDurabilityLevel.STABLE);
    }
  }

  void syncClosedFilesIfMemoryLow() {
    if (memory.isHalfFull()) {
      closedFiles.freeCopies();
    }
  }

  CompletionStage<Result<Long>> append(
      long handle,
      MemorySegment source,
      boolean clearsPrivileges,
      WriteMode mode,
      IdempotencyRecord idempotency) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    if (source.byteSize() == 0) {
      return ok(open.content().sizeBytes());
    }
    if (source.byteSize() > MAX_TRANSFER_BYTES) {
      return tooLarge(source);
    }
    syncIfMemoryLow(open);
    Supplier<CompletionStage<Result<Long>>> append =
        () -> new FileAppender(writeBack, open, source, idempotency).run(mode != WriteMode.THROUGH);
    return withoutPrivileges(open, clearsPrivileges, () -> inMode(open, source, mode, append));
  }

  /**
   * Asks the MRC only if the file has privileges; otherwise every write would wait for the MRC's
   * disk.
   */
  private <T> CompletionStage<Result<T>> withoutPrivileges(
      OpenInode open, boolean clear, Supplier<CompletionStage<Result<T>>> write) {
    if (!clear || !open.content().requestPrivilegeClear()) {
      return write.get();
    }
    return then(attributes.clearPrivileges(open.file().inode()), cleared -> write.get());
  }

  CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearsPrivileges) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    if (offset < 0 || length <= 0) {
      return failed(Errno.EINVAL, "invalid offset or length");
    }
    if (offset > Attributes.MAX_SIZE_BYTES - length) {
      return failed(Errno.EFBIG, "the range exceeds the maximum file size");
    }
    return then(
        content.revalidateSize(open, offset),
        refreshed ->
            then(
                content.growth().requireSpace(open, offset, offset + length),
                _ -> allocate(open, offset + length, keepsSize, clearsPrivileges)));
  }

  private CompletionStage<Result<Done>> allocate(
      OpenInode open, long end, boolean keepsSize, boolean clearsPrivileges) {
    return withoutPrivileges(
        open,
        clearsPrivileges,
        () ->
            keepsSize
                ? content.quotaVoucherClient().preallocate(open, end)
                : open.beforeChange(() -> content.extendTo(open, end)));
  }

  CompletionStage<Result<Attributes>> truncate(
      long inode, long sizeBytes, boolean isByWriter, IdempotencyRecord idempotency) {
    OpenInode open = files.ofInode(inode);
    if (open == null || !isByWriter || idempotency.before().isPresent()) {
      return opener.truncate(inode, sizeBytes, idempotency);
    }
    if (mayBufferTruncates.getAsBoolean() && writeBack.tryTruncate(open, sizeBytes)) {
      return attributes.get(inode);
    }
    long exclusiveSince = writeBack.exclusiveSince(open);

    return map(
        opener.truncate(inode, sizeBytes, idempotency),
        truncated -> {
          open.content().markEmptyBeyondSize(exclusiveSince);
          return truncated;
        });
  }

  CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearsPrivileges) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    if (offset < 0 || length <= 0 || offset > Long.MAX_VALUE - length) {
      return failed(Errno.EINVAL, "invalid offset or length");
    }
    return withoutPrivileges(
        open,
        clearsPrivileges,
        () ->
            open.beforeChange(
                () -> new HolePuncher(content, flush, space).punch(open, offset, offset + length)));
  }

  CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    OpenInode open = files.ofHandle(handle);
    if (open == null) {
      return badHandle(handle);
    }
    // Flush first, so that writes that an OSD has lost do not appear as holes.
    CompletionStage<Result<Done>> synced =
        open.hasUncommittedWrites() || open.content().hasBufferedWrites()
            ? flush.flush(open, FlushDurabilityLevel.STABLE)
            : done();
    var revalidated =
        synced.thenCompose(
            unused ->
                open.afterDrain(WriteDrainReason.READ, () -> content.revalidateSize(open, offset)));
    return then(revalidated, done -> seekPastLostData(open, offset, hole));
  }

  /** Reports lost data as data, so that a sparse copy reads it and gets the error. */
  private CompletionStage<Result<Long>> seekPastLostData(
      OpenInode open, long offset, boolean hole) {
    long size = open.content().sizeBytes();
    return space
        .seek(open, offset, hole)
        .thenCompose(
            found -> {
              long firstHole =
                  found instanceof Result.Ok<Long>(Long at) && (hole || at == offset)
                      ? (hole ? at : size)
                      : offset;
              return offset < 0 || firstHole >= size
                  ? CompletableFuture.completedFuture(found)
                  : then(
                      content.wasWritten(open, firstHole),
                      isLost ->
                          isLost
                              ? ok(hole ? size : offset)
                              : CompletableFuture.completedFuture(found));
            });
  }

  CompletionStage<Result<Boolean>> hasHoles(long handle) {
    OpenInode open = files.ofHandle(handle);
    return open == null ? badHandle(handle) : space.hasHoles(open);
  }

  CompletionStage<Result<Done>> flush(long handle) {
    IdempotencyRecord idempotency = content.mrc().mailbox().memo();
    OpenInode open = files.ofHandle(handle);
    return open == null
        ? badHandle(handle)
        : opener
            .flushForClose(open)
            .thenApply(r -> files.withLosses(handle, open.withWriteError(r), false, idempotency));
  }

  CompletionStage<Result<Done>> fsync(
      long handle, FlushDurabilityLevel level, IdempotencyRecord idempotency) {
    OpenInode open = files.ofHandle(handle);
    return open == null
        ? badHandle(handle)
        : space
            .withLayout(open, () -> flush.flush(open, level))
            .thenApply(r -> files.withLosses(handle, open.withWriteError(r), true, idempotency));
  }

  /**
   * A quick check whether any file may have writes that are not durable.
   *
   * @param includesOpenFiles whether to consider open files as well as the pending syncs of closed
   *     ones
   */
  boolean mayHaveUnsynced(boolean includesOpenFiles) {
    if (files.all().size() > MAX_SCANNED_FILES) {
      return true;
    }
    // In this order, because a loss moves from a flush to its file, and from there to the volume.
    return files.all().stream()
            .anyMatch(
                o ->
                    (includesOpenFiles && !o.isClean())
                        || o.hasPendingSyncs()
                        || o.hasUnreportedLoss())
        || flush.hasLosses();
  }

  /** Makes this client's writes to a file durable, whether or not it is still open. */
  CompletionStage<Result<Done>> syncWritten(FileId file) {
    OpenInode open = files.ofInode(file.inode());
    CompletionStage<Result<Done>> synced =
        open == null
            ? done()
            : flush
                .flush(
                    open,
                    open.isClean() || open.releasedAt().isPresent()
                        ? FlushDurabilityLevel.STABLE
                        : FlushDurabilityLevel.FSYNC)
                .thenApply(open::withUnreportedLoss);
    return synced.thenApply(r -> flush.takeLoss(file) ? OpenInode.lostWrites("file " + file) : r);
  }

  /**
   * The outcome of a sync of all files.
   *
   * @param hasFoundLoss whether writes are lost, which later syncs do not report again
   */
  record SyncOutcome(Result<Done> result, boolean hasFoundLoss) {}

  /** Makes all of this client's writes durable. Reports, once, losses that no program has seen. */
  CompletionStage<SyncOutcome> sync() {
    return flushAll(
            open ->
                flush
                    .flush(open, FlushDurabilityLevel.FSYNC)
                    .thenApply(open::withWriteErrorForVolumeSync))
        .thenApply(
            synced -> {
              boolean isLost = flush.takeVolumeLoss();
              for (OpenInode open : files.all()) {
                isLost |= open.takeVolumeLoss();
              }
              Result<Done> result =
                  isLost && synced instanceof Result.Ok<Done>
                      ? OpenInode.lostWrites(
                          "some files; see event=unsynced-writes-lost and event=buffered-writes-lost in the client's log")
                      : synced;
              return new SyncOutcome(result, isLost);
            });
  }

  /**
   * Makes the data of all completed writes durable and reports the sizes. Unlike {@link #sync}, it
   * leaves write errors for the programs to receive.
   */
  CompletionStage<Result<Done>> flushToDisks() {
    return flushAll(
        open ->
            open.isStable()
                ? done()
                : flush
                    .flush(open, FlushDurabilityLevel.STABLE)
                    .thenApply(r -> FileFlusher.meansDeleted(r) ? Result.ok(Done.DONE) : r));
  }

  private CompletionStage<Result<Done>> flushAll(
      Function<OpenInode, CompletionStage<Result<Done>>> flushOpenFile) {
    List<CompletionStage<Result<Done>>> flushed = new ArrayList<>();
    BatchingObjectIo.together(
        () -> {
          for (OpenInode open : files.all()) {
            flushed.add(
                open.releasedAt().isPresent() ? closedFiles.sync(open) : flushOpenFile.apply(open));
          }
        });
    return then(allOf(flushed), all -> closedFiles.syncSizes());
  }

  /** See {@link VolumeFileSystem#report}. */
  void report(Instant now) {

    closedFiles.syncSizesInBackground();
    memory.trim();
    writeBack.tick(files.all());
    for (OpenInode open : files.all()) {
      open.evictStalledWrites(now, memory);
      content.quotaVoucherClient().returnSpare(open, false);
      boolean wasFlushing = open.isFlushing();
      if (open.releasedAt().isPresent()) {
        closedFiles.tick(open, now);
      }
      if (wasFlushing) {
        flush.reportDuringFlush(open);
      }
      if (wasFlushing || open.releasedAt().isPresent()) {
        continue;
      }
      boolean syncs =
          open.isSyncDue(now)
              || open.hasPendingSyncs()
              || (memory.isHalfFull() && open.hasUncommittedWrites());
      flush
          .flush(open, syncs ? FlushDurabilityLevel.STABLE : FlushDurabilityLevel.REPORT)
          .thenAccept(
              r -> {
                if (r instanceof Result.Failed<Done>(Errno errno, String detail)) {
                  LOG.debug("file={} event=report-failed errno={} {}", open.file(), errno, detail);
                }
              });
    }
  }
}
