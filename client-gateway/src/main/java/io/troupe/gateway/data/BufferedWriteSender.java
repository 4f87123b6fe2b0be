package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.data.WriteBuffer.Extent;
import io.troupe.gateway.io.ObjectRange;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalEntry;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-back state of one open file: puts writes into the journal, sends them to the OSDs, and
 * notifies waiters when they have arrived. Confined to the gateway actor.
 *
 * <p>No OSD begins a write after the delegation lease expires, when the MRC may give the file to
 * another client. If the lease generation ends, or an OSD refuses the truncate epoch or location,
 * the writes are <i>suspended</i>. They resume when this client is the sole writer and sole opener
 * again, and the MRC shows no change after the last of them; otherwise they are discarded, and the
 * next call fails.
 *
 * <p>If an OSD refuses a write, or does not take it within the disk timeout, the writes of an open
 * file are discarded, and its writer gets the error. The writer of a closed file cannot get an
 * error any more, so its writes are retried until they are stored or the file is deleted. A full
 * OSD takes them into its reserve, because the removals that would free space are queued behind
 * them.
 *
 * <p>Events change the state and then call {@link #pump}. It finishes each state change before it
 * sends requests and completes futures, because their continuations may call this class again.
 */
final class BufferedWriteSender {
  private static final Logger LOG = LoggerFactory.getLogger(BufferedWriteSender.class);
  private static final Result<Done> OK = Result.ok(Done.DONE);

  /**
   * The lease generation of a client without delegations that sends the journal of a dead mount.
   */
  private static final long NO_LEASE_GENERATION = 0;

  /** The timeout of writes that no lease limits. It applies twice: in the queue, and at the OSD. */
  private static final Duration UNFENCED_TIMEOUT = Duration.ofSeconds(5);

  /** With less of the lease left, a write waits for the renewal. */
  private static final long MIN_LEASE_NANOS = Duration.ofMillis(100).toNanos();

  /** A write that times out is halved down to this, so that a slow link meets the deadline. */
  private static final int MIN_SPLIT_BYTES = 32 << 10;

  /** A larger write and its sync together might miss the deadline. */
  static final int MAX_SYNCED_WRITE_BYTES = 64 << 10;

  private record Barrier(
      long sequence,
      WriteDrainReason reason,
      long sinceNanos,
      CompletableFuture<Result<Done>> done) {}

  private final DataWriteBack writeBack;
  private final OpenInode open;
  private final FileWriteState content;
  private final WriteBackDelegationView leases;
  private final WriteRetryBackoff backoff;
  private final long inode;
  private final WriteBuffer buffer;
  private final BufferedWriteCoalescer extents;
  private final SmallFileUnsyncedWrites smallFile = new SmallFileUnsyncedWrites();
  private final List<Barrier> barriers = new ArrayList<>(0);

  /** The lease generation in which the buffered writes may be sent. */
  private long leaseGeneration;

  /**
   * The size at a close that did not wait. It may be reported although the data is still buffered,
   * because it follows the file's create, which the metadata write-back queue holds back.
   */
  private long earlySizeBytes;

  /** The sequence number of the last write before the file was closed. */
  private long closedSequence;

  /** The error for the callers that wait now, after an OSD has refused a write that is kept. */
  private Optional<Result<Done>> refusal = Optional.empty();

  private boolean isRefusalLogged;

  private boolean isPumping;
  private boolean isSuspended;
  private boolean isVerifying;

  /** Why writes were discarded, until a call has reported it. */
  private Optional<Result.Failed<Done>> error = Optional.empty();

  /** A journal entry that passes {@link #error} on to the next process. */
  private Optional<WriteMemoryBudget.Copy> lossMarker = Optional.empty();

  BufferedWriteSender(DataWriteBack writeBack, OpenInode open) {
    this.writeBack = writeBack;
    this.open = open;
    this.content = open.content();
    this.leases = writeBack.leases();
    this.backoff = new WriteRetryBackoff(writeBack.content().retry());
    this.inode = open.file().inode();
    this.buffer =
        new WriteBuffer(writeBack.isRuleEnabled(DataWriteBackSafetyRule.ORDER_OVERLAPPING_WRITES));
    this.extents = new BufferedWriteCoalescer(writeBack, open, buffer);
  }

  // ---- accepting writes

  /**
   * Puts a write into the journal; {@link #pump} follows. A recall either prevents the write or
   * waits for it.
   *
   * @return false if the write has to be synchronous
   */
  boolean add(
      WriteJournal journal,
      FileWriteState.Target target,
      long offset,
      List<ObjectRange> ranges,
      WritePayload source) {
    long leaseNumber = leases.leaseNumber(inode);
    long current = leases.leaseGeneration(inode);
    boolean isAdded =
        writeBack.mayBuffer(inode)
            && !buffer.isFull()
            && acceptsWrites(current, target)
            && extents.add(leaseNumber, journal, target, offset, ranges, source);
    if (isAdded) {
      leaseGeneration = current;
    }
    return isAdded;
  }

  /**
   * Changes the size; returns false, with nothing changed, if that would cut more than the tail.
   */
  boolean truncate(long sizeBytes) {
    Optional<Extent> tail = buffer.tail();
    if (sizeBytes < tail.map(e -> e.sizeBeforeBytes).orElse(content.sizeBytes())
        || !acceptsWrites(leases.leaseGeneration(inode), content.target())) {
      return false;
    }
    FileTime time = content.truncateLocally(sizeBytes, writeBack.time());
    // A successor must find the smaller size before the shorter data.
    writeBack.rolledBack(open);
    smallFile.setLatest(sizeBytes, time);
    extents.truncate(sizeBytes, time);
    updateReportLimit();
    pump();
    tail.ifPresent(e -> e.window.takeWaiting(false).forEach(Runnable::run));
    return true;
  }

  private boolean acceptsWrites(long currentGeneration, FileWriteState.Target target) {
    return error.isEmpty()
        && !writeBack.isClosed()
        && (buffer.isEmpty()
            || (isHealthy()
                && currentGeneration == leaseGeneration
                && target.epoch() == extents.truncateEpoch()));
  }

  private boolean isHealthy() {
    return !isSuspended
        && !backoff.isFailing()
        && buffer.oldest().filter(e -> e.isDiscarded).isEmpty();
  }

  /**
   * Takes over the unacknowledged writes of a dead process, in their order. They are suspended
   * until the MRC has shown that the file is unchanged. {@link #pump} follows.
   */
  void recover(List<WriteMemoryBudget.Copy> copies) {
    isSuspended = true;
    extents.recover(copies);
    buffer.setOneByOne(buffer.mayHoldAppends());
  }

  // ---- waiting

  /** Completes when the writes to a range are acknowledged or discarded; EIO after the timeout. */
  CompletionStage<Result<Done>> drain(WriteDrainReason reason, long from, long to) {
    CompletableFuture<Result<Done>> done = new CompletableFuture<>();
    long sequence = writeBack.isRuleEnabled(reason.rule) ? buffer.lastOverlapping(from, to) : 0;
    if (sequence == 0 || (reason == WriteDrainReason.PUBLISH && !hasUnpublished())) {
      return done();
    }
    if (reason != WriteDrainReason.BACKGROUND && sequence == buffer.lastSequence()) {
      buffer.sealTail();
    }
    barriers.add(new Barrier(sequence, reason, backoff.now(), done));
    pump();
    return done;
  }

  /**
   * Whether writes are buffered that the file's create has to wait for. Size reports stop at all
   * later writes, so an unreachable OSD need not hold the metadata write-back queue up for those.
   */
  private boolean hasUnpublished() {
    return buffer.oldest().filter(e -> e.isUnpublished).isPresent();
  }

  /**
   * Until the buffer is empty, sends no write before the previous one is stored. The next append
   * goes behind all stored data, so a failed write would otherwise leave a hole.
   *
   * @return false, with nothing changed, if too many writes are buffered for that
   */
  boolean trySendOneByOne() {
    if (buffer.isShort()) {
      buffer.setOneByOne(true);
    }
    return buffer.isShort();
  }

  /** Sends the newest extent without waiting for a write that would join it. */
  void sendTail() {
    buffer.sealTail();
    pump();
  }

  /**
   * Whether this is a closed small file, whose data the next batch of the metadata write-back queue
   * sends.
   */
  boolean isSentWithBacklog() {
    return earlySizeBytes > 0 && hasTail() && leases.hasBufferedChanges(inode);
  }

  boolean hasTail() {
    return buffer.tail().isPresent();
  }

  /** Whether that time would look like a later write by another client. */
  boolean isAfterLastWrite(FileTime time) {
    return extents.isAfterLastWrite(time);
  }

  /** Before an fsync: if little is unsynced, the last write carries the sync. */
  void attachSync(FlushDurabilityLevel level) {
    if (!hasTail() || !isHealthy() || hasLostLease()) {
      return;
    }
    Extent tail = buffer.tail().orElseThrow();
    OsdId osd = BufferedWriteCoalescer.osdOf(content.target().xlocs(), tail.offset);
    tail.followsUnsynced = !buffer.oldest().equals(Optional.of(tail)) || content.hasUnsynced(osd);
    if (tail.followsUnsynced) {
      // The syncs of the MRC and of other OSDs would follow this one instead of overlapping it.
      tail.carriesSync =
          isAllJournaledFor(osd) && fitsOneSyncedWrite(tail) && !precedesMrcSync(tail, level);
    } else if (tail.lengthBytes <= MAX_SYNCED_WRITE_BYTES) {
      tail.carriesSync = true;
      content.syncAttached();
    }
  }

  /** Whether only that OSD has unsynced writes, and the journal has them all. */
  private boolean isAllJournaledFor(OsdId osd) {
    return !content.hasUnsyncedBesides(osd) && content.hasCopiesOfUnsynced(osd);
  }

  /** Whether all buffered writes go to the tail's OSD, and leave it little to sync. */
  private boolean fitsOneSyncedWrite(Extent tail) {
    return buffer.isAllFor(tail.window, MAX_SYNCED_WRITE_BYTES - content.uncommitted().bytes());
  }

  /**
   * Whether one unsent write that carries its sync has all data of a file that the MRC does not
   * know.
   */
  boolean syncsWholeNewFile() {
    return earlySizeBytes == 0
        && buffer
            .tail()
            .filter(e -> e.carriesSync && !e.followsUnsynced && e.isUnpublished)
            .filter(e -> e.sizeBeforeBytes == 0 && e.offset == 0 && e.end() == content.sizeBytes())
            .isPresent();
  }

  /**
   * Lets the file's create overtake the write of {@link #syncsWholeNewFile}. Other clients may then
   * find the file, so the write needs the lease.
   */
  void releaseCreate() {
    Extent tail = buffer.tail().orElseThrow();
    markPublished(tail);
    tail.precedesMark = true;
  }

  private static void markPublished(Extent extent) {
    extent.isUnpublished = false;
    extent.copy.entry().setState(WriteJournalEntry.State.BUFFERED);
  }

  private boolean precedesMrcSync(Extent tail, FlushDurabilityLevel level) {
    long size = content.sizeBytes();
    boolean hasMark = content.mtimeForOsd().isPresent();
    if (hasMark && mayCarryMtime(tail) && (tail.end() == size || content.isMarkedUpTo(size))) {
      return false;
    }
    return !content.isSizeReportable() || (hasMark && level != FlushDurabilityLevel.DATASYNC);
  }

  /**
   * With a time, the OSD records the write's end as a size, which must not rest on unsynced writes.
   */
  private boolean mayCarryMtime(Extent extent) {
    return !extent.followsUnsynced || content.isMarkedUpTo(extent.offset);
  }

  private Optional<FileTime> mtimeForOsd(Extent extent) {
    if (extent.precedesMark) {
      return Optional.of(extent.copy.entry().mtime());
    }
    return mayCarryMtime(extent) ? content.mtimeForOsd() : Optional.empty();
  }

  // ---- small files

  /** Whether a close may return now; if so, the next report includes the buffered writes. */
  boolean closesInBackground() {
    if (!smallFile.isComplete()
        || content.sizeBytes() > SmallFileUnsyncedWrites.MAX_FILE_BYTES
        || error.isPresent()
        || !isHealthy()
        || !leases.isExclusive(inode)
        || !leases.isClaimed(inode)
        || (!leases.isUnpublished(inode)
            && writeBack.isRuleEnabled(DataWriteBackSafetyRule.CLOSE_WAITS_IF_PUBLISHED))) {
      return false;
    }
    buffer.tail().ifPresent(tail -> tail.copy.shrink());
    earlySizeBytes = content.sizeBytes();
    updateReportLimit();
    keepBufferedWrites();
    return true;
  }

  /** The file is closed, so no program would learn that the writes so far were discarded. */
  void keepBufferedWrites() {
    closedSequence = buffer.lastSequence();
  }

  private boolean hasKeptWrites() {
    return buffer.oldest().filter(e -> e.sequence <= closedSequence).isPresent()
        && writeBack.isRuleEnabled(DataWriteBackSafetyRule.KEEP_CLOSED_FILES);
  }

  /** A change bypasses the journal. */
  void bypassed() {
    smallFile.abandon();
  }

  /** Call before a sync is sent to an OSD, and run the result when that sync has succeeded. */
  Runnable beginSync(OsdId osd) {
    long upTo = smallFile.lastNumber();
    return () -> smallFile.synced(osd, upTo);
  }

  // ---- errors

  Optional<Result.Failed<Done>> peekError() {
    return error;
  }

  /** Returns the error of discarded writes once. */
  Optional<Result.Failed<Done>> takeError() {
    Optional<Result.Failed<Done>> pendingError = error;
    error = Optional.empty();
    lossMarker.ifPresent(WriteMemoryBudget.Copy::close);
    lossMarker = Optional.empty();
    return pendingError;
  }

  /** Records a loss; takes over the copy, which stays in the journal until a call reports it. */
  void recordLoss(WriteMemoryBudget.Copy copy, Errno errno, String detail) {
    if (error.isPresent()) {
      copy.close();
      return;
    }
    LOG.error(
        "file={} event=buffered-writes-lost errno={} cause=\"{}\"", open.file(), errno, detail);
    copy.entry().setState(WriteJournalEntry.State.LOST);
    lossMarker = Optional.of(copy);
    error =
        Optional.of(
            new Result.Failed<>(errno, "writes to file " + open.file() + " are lost: " + detail));
    content.recordLoss();
  }

  /** Discards all buffered writes. The cause is empty if the file was deleted. */
  void discard(Optional<Result.Failed<?>> cause) {
    buffer
        .oldest()
        .ifPresent(e -> content.bufferDiscarded(extents.truncateEpoch(), e.sizeBeforeBytes));
    if (cause.isPresent()) {
      // A successor must find the error before the smaller size, and that before the missing
      // writes.
      content.recordLoss();
      writeBack.rolledBack(open);
      buffer.markLost();
    }
    open.appender().setEndKnown(0);
    List<Extent> discarded = buffer.discard();
    cause.ifPresent(_ -> writeBack.content().mrc().invalidateOuterCache(inode));
    for (Extent extent : discarded) {
      extents.release(extent);
      cause.ifPresentOrElse(
          f -> recordLoss(extent.copy, f.errno(), f.detail()), extent.copy::close);
    }
    smallFile.abandon();
    isSuspended = false;
    backoff.reset();
    updateReportLimit();
  }

  /** Limits the size that the MRC may learn to the data that the OSDs have. */
  private void updateReportLimit() {
    Optional<Extent> oldest = buffer.oldest();
    if (oldest.isPresent()) {
      content.bufferedFrom(Math.max(earlySizeBytes, oldest.get().sizeBeforeBytes));
    } else {
      buffer.setOneByOne(false);
      earlySizeBytes = 0;
      isSuspended = false;
      content.bufferDrained();
    }
  }

  // ---- sending

  /**
   * Does all that the state allows. Only the outermost call loops, so immediate replies do not nest
   * calls.
   */
  void pump() {
    if (isPumping) {
      return;
    }
    isPumping = true;
    try {
      for (List<Runnable> effects = step(); !effects.isEmpty(); effects = step()) {
        effects.forEach(Runnable::run);
      }
    } finally {
      isPumping = false;
    }
  }

  private List<Runnable> step() {
    List<Runnable> effects = new ArrayList<>();
    if (backoff.isFailing() && open.isDeleted() && !writeBack.isClosed()) {
      leases.onDataDiscarded(inode);
      discard(Optional.empty());
    }
    if (!buffer.isEmpty() && !writeBack.isClosed()) {
      if (hasLostLease()) {
        isSuspended = true;
        buffer.clearLeases();
      }
      sendQueued(effects);
      if (isSuspended
          && !isVerifying
          && !backoff.isPaused()
          && !buffer.hasInFlight()
          && isOldestPublished()) {
        isVerifying = true;
        effects.add(this::verify);
      }
    }
    backoff
        .takePause()
        .ifPresent(pause -> effects.add(() -> writeBack.after(pause, this::endPause)));
    releaseBarriers(effects);
    return effects;
  }

  private boolean hasLostLease() {
    return (leaseGeneration != NO_LEASE_GENERATION
            && leaseGeneration != leases.leaseGeneration(inode))
        || content.needsDescription();
  }

  private boolean isOldestPublished() {
    return buffer.oldest().filter(e -> !e.isUnpublished).isPresent();
  }

  private void sendQueued(List<Runnable> effects) {
    for (Optional<Extent> next = buffer.next();
        next.isPresent() && !backoff.isPaused();
        next = buffer.next()) {
      Extent extent = next.get();
      Duration timeout = UNFENCED_TIMEOUT;
      if (!extent.isUnpublished) {
        if (isSuspended) {
          return;
        }
        if (leaseGeneration != NO_LEASE_GENERATION
            && writeBack.isRuleEnabled(DataWriteBackSafetyRule.DEADLINE_WITHIN_TERM)) {
          long remaining = leases.leaseRemainingNanos(inode);
          if (remaining < MIN_LEASE_NANOS || leaseGeneration != leases.leaseGeneration(inode)) {
            failed(false, "no MRC has renewed the delegation lease");
            return;
          }
          timeout = Duration.ofNanos(remaining / 2);
        }
      }
      buffer.sending(extent);
      effects.add(attempt(extent, timeout));
    }
  }

  private Runnable attempt(Extent extent, Duration timeout) {
    ReplicaLocationList xlocs = content.target().xlocs();
    OsdId osd = BufferedWriteCoalescer.osdOf(xlocs, extent.offset);
    ObjectRequest plain = extents.request(extent, xlocs);
    ObjectRequest request =
        extent.carriesSync
            ? new ObjectRequest.SyncedWrite(plain.target(), plain.extent(), mtimeForOsd(extent))
            : extent.usesReserve
                ? new ObjectRequest.ReserveWrite(plain.target(), plain.extent())
                : plain;
    extent.carriesSync = false; // a slow disk is waited for by a separate sync
    MemorySegment data = extent.copy.entry().data();
    long decidedNanos = writeBack.nanos();
    return () -> {
      // The thread may have been stopped since the lease was read.
      Duration remaining = timeout.minusNanos((writeBack.nanos() - decidedNanos) / 2);
      FileFlusher.call(
          () ->
              remaining.isPositive()
                  ? writeBack.content().io().transferOnce(osd, request, data, remaining)
                  : CompletableFuture.completedFuture(
                      Result.<ObjectIoResult>failed(
                          Errno.EBUSY, "the delegation lease expired before the write was sent")),
          reply -> onReply(extent, osd, request, reply));
    };
  }

  private void onReply(
      Extent extent, OsdId osd, ObjectRequest request, Result<ObjectIoResult> reply) {
    if (!writeBack.isClosed()) {
      switch (reply) {
        case Result.Ok<ObjectIoResult>(ObjectIoResult transfer) -> {
          if (acknowledged(extent, osd, request, transfer)) {
            writeBack
                .content()
                .writeReplayer()
                .replayIfRestarted(open, osd, transfer.incarnation());
          }
        }
        case Result.Failed<ObjectIoResult> failure -> {
          LayoutGrowthClient.writeRefused(open, request.viewVersion(), failure);
          boolean isAlive = writeBack.content().io().isAlive(osd);
          if (refused(extent, failure, isAlive)) {
            writeBack.content().refreshInBackground(open);
          }
        }
      }
    }
    pump();
    extent.window.takeWaiting(false).forEach(Runnable::run);
  }

  /** Returns whether the write is kept for a replay. */
  private boolean acknowledged(
      Extent extent, OsdId osd, ObjectRequest request, ObjectIoResult transfer) {
    extents.acknowledged(extent);
    if (extent.usesReserve) {
      extent.window.failed(); // the OSD is still full, so further writes must get their own errors
    }
    backoff.succeeded();
    isRefusalLogged = false;
    if (transfer.isSynced()
        && (!extent.followsUnsynced || content.tryMarkSyncedBefore(osd, transfer))) {
      if (request instanceof ObjectRequest.SyncedWrite write) {
        write.mtime().ifPresent(t -> content.syncedAtOsd(request.truncateEpoch(), extent.end(), t));
      }
      extent.copy.close();
      updateReportLimit();
      return false;
    }
    boolean isRetained =
        content.uncommitted().add(osd, request, extent.copy, DataWriteBack.NO_ATTEMPT, transfer);
    content.acknowledged(osd, transfer.incarnation(), isRetained);
    if (!isRetained) {
      smallFile.add(osd, extent.copy, content.sizeBytes());
    }
    updateReportLimit();
    return isRetained;
  }

  /** Returns whether the MRC should be asked if the file has moved from an unreachable OSD. */
  private boolean refused(Extent extent, Result.Failed<?> failure, boolean isAlive) {
    if (extent.isDiscarded) {
      buffer.remove(extent);
      extents.release(extent);
      extent.copy.close();
      updateReportLimit();
      return false;
    }
    buffer.requeue(extent);
    switch (failure.errno()) {
      case EBUSY, EREMCHG -> failed(isAlive, failure.detail());
      case ETIMEDOUT -> {
        extent.window.failed();
        if (isAlive && extent.lengthBytes > MIN_SPLIT_BYTES) {
          extents.split(extent);
        }
        boolean mayHaveMigrated = !isAlive && !extent.isUnpublished;
        failed(isAlive, failure.detail());
        return mayHaveMigrated;
      }
      case EAGAIN, ESTALE -> {
        if (extent.isUnpublished && hasKeptWrites()) {
          keepAfterRefusal(failure); // the MRC does not know the file
          return false;
        }
        // only the MRC knows whether the file was truncated, migrated or deleted
        markPublished(extent);
        isSuspended = true;
        failed(false, failure.detail());
      }
      default -> {
        extent.window.failed();
        if (!hasKeptWrites()) {
          discard(Optional.of(failure));
        } else if (failure.errno() == Errno.ENOSPC && !extent.usesReserve) {
          extent.usesReserve = true;
        } else {
          keepAfterRefusal(failure);
        }
      }
    }
    return false;
  }

  /** Fails the callers that wait, and tries the writes again after a pause. */
  private void keepAfterRefusal(Result.Failed<?> failure) {
    if (!isRefusalLogged) {
      isRefusalLogged = true;
      LOG.warn(
          "file={} event=buffered-writes-refused errno={} cause=\"{}\" effect=\"the mount keeps them and tries again\"",
          open.file(),
          failure.errno(),
          failure.detail());
    }
    refusal =
        Optional.of(
            Result.failed(
                failure.errno() == Errno.ENOSPC ? Errno.ENOSPC : Errno.EIO,
                "closed file " + open.file() + " cannot be stored yet: " + failure.detail()));
    backoff.failed(false);
  }

  /** Pauses before the next attempt, or discards the writes of an open file after the timeout. */
  private void failed(boolean isPeerAlive, String detail) {
    if (backoff.isExhausted() && !hasKeptWrites()) {
      discard(Optional.of(new Result.Failed<>(Errno.EIO, detail)));
    } else {
      backoff.failed(isPeerAlive);
    }
  }

  void endPause() {
    backoff.endPause();
    pump();
  }

  private void releaseBarriers(List<Runnable> effects) {
    for (Iterator<Barrier> i = barriers.iterator(); i.hasNext(); ) {
      Barrier barrier = i.next();
      Optional<Result<Done>> outcome = outcome(barrier);
      if (outcome.isPresent()) {
        i.remove();
        // The recall is answered even if the drain failed, and other clients may then use the file.
        isSuspended |=
            barrier.reason() == WriteDrainReason.RECALL
                && outcome.get() instanceof Result.Failed<Done>;
        if (barrier.reason() == WriteDrainReason.RECALL && isSuspended) {
          buffer.clearLeases();
        }
        effects.add(() -> barrier.done().complete(outcome.get()));
      }
    }
    refusal = Optional.empty();
  }

  private Optional<Result<Done>> outcome(Barrier barrier) {
    // Suspended writes need the MRC, which answers only after the recall.
    boolean skipsSuspendedWrites =
        barrier.reason() == WriteDrainReason.RECALL
            && isSuspended
            && !buffer.hasInFlight()
            && isOldestPublished();
    if (buffer.oldest().filter(e -> e.sequence <= barrier.sequence()).isEmpty()
        || (barrier.reason() == WriteDrainReason.PUBLISH && !hasUnpublished())
        || skipsSuspendedWrites) {
      return Optional.of(OK);
    }
    if (refusal.isPresent()) {
      return refusal;
    }
    if (writeBack.isClosed()) {
      return Optional.of(Result.failed(Errno.EIO, "the client is closed"));
    }
    return backoff.hasTimedOut(barrier.sinceNanos())
        ? Optional.of(
            Result.failed(
                Errno.EIO, "earlier writes to file " + open.file() + " have not reached its OSDs"))
        : Optional.empty();
  }

  // ---- resuming suspended writes

  private void verify() {
    long soleWriterSince = leases.soleWriterSince(inode);
    FileFlusher.call(
        this::describeAndPlace,
        reply -> {
          Optional<AttributesAndLayout> toClaim = verified(soleWriterSince, reply);
          FileFlusher.call(
              () ->
                  toClaim.isPresent()
                      ? writeBack.becomeSoleWriter(open.file(), toClaim.get().attributes())
                      : done(),
              claimed -> {
                isVerifying = false;
                pump();
                writeBack.wakeWriters();
              });
        });
  }

  /** Another client may have fenced or shortened the layout for which the writes were buffered. */
  private CompletionStage<Result<AttributesAndLayout>> describeAndPlace() {
    OpenFileIo io = writeBack.content();
    return then(
        io.describe(open, 0),
        file -> map(io.growth().extend(open, content.sizeBytes()), _ -> file));
  }

  /** Returns the file if it is unchanged, but this client was not its sole writer throughout. */
  private Optional<AttributesAndLayout> verified(
      long soleWriterSince, Result<AttributesAndLayout> reply) {
    if (!isSuspended || writeBack.isClosed()) {
      return Optional.empty();
    }
    if (reply instanceof Result.Failed<AttributesAndLayout> failure) {
      if (failure.errno() == Errno.ENOENT || failure.errno() == Errno.ESTALE) {
        discard(Optional.empty());
      } else {
        failed(false, failure.detail());
      }
      return Optional.empty();
    }
    AttributesAndLayout file = reply.orThrow();
    if (file.attributes().truncateEpoch() != extents.truncateEpoch()
        || (isAfterLastWrite(file.attributes().mtime())
            && writeBack.isRuleEnabled(DataWriteBackSafetyRule.VERIFY_AFTER_LOST_TERM))) {
      discard(
          Optional.of(
              new Result.Failed<>(
                  Errno.EIO, "another client changed the file while this mount had no lease")));
      return Optional.empty();
    }
    long current = leases.leaseGeneration(inode);
    if (leases.expectsDelegations()
        && (soleWriterSince == 0 || soleWriterSince != leases.soleWriterSince(inode))) {
      failed(true, "cannot regain exclusive write access: other clients keep using the file");
      return Optional.of(file);
    }
    if (leases.expectsDelegations()
        && !file.hasNoOtherOpener()
        && writeBack.isRuleEnabled(DataWriteBackSafetyRule.VERIFY_AFTER_LOST_TERM)) {
      // That client may write at any time, and the MRC shows a write only after its report.
      failed(false, "another client has had the file open since this mount lost its lease");
      return Optional.empty();
    }
    leaseGeneration = leases.expectsDelegations() ? current : NO_LEASE_GENERATION;
    isSuspended = false;
    return Optional.empty();
  }
}
