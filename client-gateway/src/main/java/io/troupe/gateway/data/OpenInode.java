package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.FileId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.succession.UnsyncedLog;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that all of this client's handles of a file share. Confined to the gateway actor,
 * except for {@link #file} and {@link #content}.
 */
public final class OpenInode {
  /** How often the MRC is asked whether a closed file that cannot be flushed still exists. */
  private static final Duration EXISTENCE_CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * A size report that the MRC has accepted, but may not have on its disk.
   *
   * @param incarnation that of the partition, as known before the report was sent
   * @param number counts the file's reports
   */
  public record UnsyncedReport(long incarnation, long number) {}

  private final FileId file;
  private final FileWriteState content;
  private final FlushStateMachine flushes;
  private final PerFileAppendQueue appendQueue = new PerFileAppendQueue();
  private final FileQuotaVoucher voucher;
  private final LayoutGrowthClient.State growth = new LayoutGrowthClient.State();
  private final MetadataRefreshThrottle sizeRefresh = new MetadataRefreshThrottle();

  /** Throttles fetches of the data's location, which attributes do not include. */
  private final MetadataRefreshThrottle locationRefresh = new MetadataRefreshThrottle();

  /** Throttles the background requests of write-back. */
  private final MetadataRefreshThrottle backgroundRefresh = new MetadataRefreshThrottle();

  /** Tracks when an OSD last ruled out a pending truncate. */
  private final MetadataRefreshThrottle osdTruncateCheck = new MetadataRefreshThrottle();

  private final ClosedFileLossTracker closedFileLosses;

  /** Created with the first buffered write. */
  private Optional<BufferedWriteSender> sender = Optional.empty();

  private boolean hasBypassedJournal;
  private boolean isUnlinked;
  private int handles;
  private long opens;
  private int lossesAtVolumeSync;
  private Optional<UnsyncedReport> unsyncedReport = Optional.empty();
  private long reports;

  /** The writes before the current series of opens, if all of them were flushed. */
  private long earlierWrites;

  /** When the file was last known to exist; null while it is open, and during a check. */
  private @Nullable Instant existedAt;

  /** When the last handle was released. */
  private @Nullable Instant releasedAt;

  OpenInode(
      FileId file,
      AttributesAndLayout d,
      ClosedFileLossTracker closedFileLosses,
      FlushStateMachine.Environment environment,
      FlushSafetyRules rules) {
    this.file = file;
    this.closedFileLosses = closedFileLosses;
    this.voucher = new FileQuotaVoucher(file.inode());
    this.content = new FileWriteState(d, rules, closedFileLosses::log);
    this.flushes = new FlushStateMachine(file, content, closedFileLosses, environment, rules);
    closedFileLosses.passInherited(this);
  }

  public FileId file() {
    return file;
  }

  public FileWriteState content() {
    return content;
  }

  FlushStateMachine flushes() {
    return flushes;
  }

  FileQuotaVoucher voucher() {
    return voucher;
  }

  PerFileAppendQueue appender() {
    return appendQueue;
  }

  MetadataRefreshThrottle sizeRefresh() {
    return sizeRefresh;
  }

  MetadataRefreshThrottle locationRefresh() {
    return locationRefresh;
  }

  MetadataRefreshThrottle backgroundRefresh() {
    return backgroundRefresh;
  }

  MetadataRefreshThrottle osdTruncateCheck() {
    return osdTruncateCheck;
  }

  // ---- buffered writes

  Optional<BufferedWriteSender> sender() {
    return sender;
  }

  BufferedWriteSender sender(DataWriteBack writeBack) {
    if (sender.isEmpty()) {
      BufferedWriteSender created = new BufferedWriteSender(writeBack, this);
      if (hasBypassedJournal) {
        created.bypassed();
      }
      sender = Optional.of(created);
    }
    return sender.orElseThrow();
  }

  /** Completes when the writes buffered so far are acknowledged or lost; EIO after the timeout. */
  public CompletionStage<Result<Done>> drain(WriteDrainReason reason) {
    return drain(reason, 0, Long.MAX_VALUE);
  }

  private CompletionStage<Result<Done>> drain(WriteDrainReason reason, long from, long to) {
    return sender.map(s -> s.drain(reason, from, to)).orElseGet(AsyncResultCombinators::done);
  }

  /** Runs an action after {@link #drain}, unless that fails. */
  public <T> CompletionStage<Result<T>> afterDrain(
      WriteDrainReason reason, Supplier<CompletionStage<Result<T>>> action) {
    return sender.isEmpty() ? action.get() : then(drain(reason), drained -> action.get());
  }

  /** Sends the buffered writes as the next fsync would, and waits for them. */
  CompletionStage<Result<Done>> drainBeforeSync() {
    sender.ifPresent(s -> s.attachSync(FlushDurabilityLevel.FSYNC));
    boolean isAttached = content.takeAttachedSync();
    return afterDrain(
        WriteDrainReason.SYNC,
        () -> {
          if (isAttached) {
            content.syncAttached(); // that fsync may then set a size mark
          }
          return AsyncResultCombinators.done();
        });
  }

  /** Runs a read when the OSDs have the buffered writes to its range. */
  public <T> CompletionStage<Result<T>> beforeRead(
      long offset, long length, Supplier<CompletionStage<Result<T>>> read) {
    long end = offset + Math.min(length, Long.MAX_VALUE - offset);
    return content.hasBufferedWrites()
        ? then(drain(WriteDrainReason.READ, offset, end), drained -> read.get())
        : read.get();
  }

  /** Runs a synchronous change of the data after the buffered writes, or reports their error. */
  public <T> CompletionStage<Result<T>> beforeChange(Supplier<CompletionStage<Result<T>>> change) {
    return afterDrain(
        WriteDrainReason.CHANGE,
        () -> {
          if (withWriteError(Result.ok(Done.DONE)) instanceof Result.Failed<Done> f) {
            return CompletableFuture.completedFuture(f.as());
          }
          bypassJournal();
          return change.get();
        });
  }

  /** Returns the offset in the file at which a request begins. */
  long offsetOf(ObjectRequest request) {
    return request.object() * content.target().xlocs().first().striping().objectSizeBytes()
        + request.offsetInObject();
  }

  /** Counts a write from a dead process's journal as written, so that it leaves no gap. */
  void recovered(ObjectRequest request) {
    if (request.kind() == ObjectRequest.Kind.WRITE) {
      long offset = offsetOf(request);
      content.filled(request.truncateEpoch(), offset, offset + request.lengthBytes());
      appender().recovered(request.truncateEpoch(), offset + request.lengthBytes());
    }
  }

  /** Discards the writes that no OSD has yet. The next close or fsync reports the cause. */
  public void discardBufferedWrites(Result.Failed<?> cause) {
    if (content.hasBufferedWrites()) {
      sender.ifPresent(s -> s.discard(Optional.of(cause)));
      sender.ifPresent(BufferedWriteSender::pump);
    }
  }

  /** Records that the file's data changes without a buffered write. */
  public void bypassJournal() {
    hasBypassedJournal = true;
    sender.ifPresent(BufferedWriteSender::bypassed);
  }

  /** Whether setting that modification time has to wait for the buffered writes. */
  public boolean hasBufferedWritesBefore(FileTime mtime) {
    return content.hasBufferedWrites() && sender.filter(s -> s.isAfterLastWrite(mtime)).isPresent();
  }

  /** The error of lost buffered writes, which is reported once; otherwise the given result. */
  public Result<Done> withWriteError(Result<Done> result) {
    return sender.flatMap(BufferedWriteSender::takeError).<Result<Done>>map(f -> f).orElse(result);
  }

  /**
   * Like {@link #withWriteError}, for a sync of the whole volume. A program that has the file open
   * must still get the error, because any user may call sync(2), which ignores it.
   */
  public Result<Done> withWriteErrorForVolumeSync(Result<Done> result) {
    return handles == 0
        ? withWriteError(result)
        : sender.flatMap(BufferedWriteSender::peekError).<Result<Done>>map(f -> f).orElse(result);
  }

  // ---- handles

  public void handleAdded() {
    if (releasedAt != null && isClean()) {
      earlierWrites = content.writesDone();
    }
    handles++;
    opens++;
    releasedAt = null;
    existedAt = null;
    isUnlinked = false;
  }

  /** Whether this client has written to the file since it last had no handle. */
  public boolean isWritten() {
    return content.writesDone() > earlierWrites || !content.isClean();
  }

  /** Counts all handles so far, including closed ones. */
  public long opens() {
    return opens;
  }

  public void handleRemoved(Instant now) {
    if (--handles == 0) {
      releasedAt = now;
      existedAt = now;
      keepBufferedWrites();
    }
  }

  /** Treats the writes buffered so far as those of a closed file, which no failure discards. */
  public void keepBufferedWrites() {
    sender.ifPresent(BufferedWriteSender::keepBufferedWrites);
  }

  /** The file has lost its last name. Writes that cannot be stored are freed once it is closed. */
  public void unlinked() {
    isUnlinked = true;
    sender.ifPresent(BufferedWriteSender::pump);
  }

  /** The MRC has the unlink, so from now on the trash can give an open file a name again. */
  public void unlinkStored() {
    isUnlinked &= handles == 0;
  }

  /** Whether the file has neither a name nor a handle. */
  public boolean isDeleted() {
    return isUnlinked && releasedAt != null;
  }

  /** Returns when the last handle was released; empty while one is open. */
  public Optional<Instant> releasedAt() {
    return Optional.ofNullable(releasedAt);
  }

  /** Whether to ask the MRC if this closed file was deleted. If so, {@link #exists} follows. */
  public boolean beginExistenceCheck(Instant now) {
    boolean isDue = existedAt != null && now.isAfter(existedAt.plus(EXISTENCE_CHECK_INTERVAL));
    if (isDue) {
      existedAt = null;
    }
    return isDue;
  }

  /** The MRC has not said that the file is deleted. */
  public void exists(Instant now) {
    existedAt = releasedAt == null ? null : now;
  }

  /** Whether there are writes that a sync has still to cover. */
  public boolean hasUncommittedWrites() {
    return !content.uncommitted().isEmpty();
  }

  /** Whether the uncommitted writes are due for a background sync. To be called periodically. */
  public boolean isSyncDue(Instant now) {
    return content.uncommitted().isSyncDue(now);
  }

  /** See {@link UncommittedWrites#evictStalled}. The copies of a closed file are never evicted. */
  public void evictStalledWrites(Instant now, WriteMemoryBudget memory) {
    boolean isNeeded = memory.isHalfFull() && releasedAt == null && !hasPendingSyncs();
    content.uncommitted().evictStalled(now, isNeeded, memory.maxWait(), content.logged());
  }

  /** Counts the unflushed writes as lost, because no later fsync could verify or replay them. */
  public void abandonUnflushed() {
    content.recordLoss();
  }

  /** Releases the state once the file is neither open nor being flushed. */
  public void dispose() {
    content.uncommitted().close();
    bypassJournal();
    if (sender.flatMap(BufferedWriteSender::takeError).isPresent() || hasUnreportedLoss()) {
      closedFileLosses.addLoss(file, losses() > lossesAtVolumeSync);
    }
    content.logged().clear();
  }

  /** Returns how often OSDs have lost writes to this file. */
  public int losses() {
    return content.losses();
  }

  /** As in Linux, a new handle gets the error for a loss that no program has seen yet. */
  public int lossesKnownAtOpen() {
    int losses = losses();
    return hasUnreportedLoss() ? losses - 1 : losses;
  }

  /** Whether writes are lost, and no program has received an error for them. */
  public boolean hasUnreportedLoss() {
    return content.logged().hasUnreportedLoss();
  }

  /**
   * The error for a loss that no program has seen yet; otherwise the given result. Handles that are
   * open now still get their own error, but later handles do not.
   */
  public Result<Done> withUnreportedLoss(Result<Done> result) {
    return withWriteError(
        content.logged().takeUnreportedLoss() ? lostWrites("file " + file) : result);
  }

  /** Returns the error that reports lost writes. */
  public static <T> Result<T> lostWrites(String what) {
    return Result.failed(Errno.EIO, "an OSD has lost writes to " + what);
  }

  /** Returns and clears whether there is a loss that no program or volume sync has seen. */
  public boolean takeVolumeLoss() {
    boolean isNew = hasUnreportedLoss() && losses() > lossesAtVolumeSync;
    lossesAtVolumeSync = losses();
    return isNew;
  }

  /** Records that a program has received an error for that number of {@link #losses}. */
  public void lossesReported(int losses, boolean toAllHandles) {
    content.logged().reported(losses, toAllHandles);
  }

  public boolean isFlushing() {
    return !flushes.isIdle();
  }

  /** Nothing is left to be flushed or reported. */
  public boolean isClean() {
    return flushes.isClean();
  }

  /** See {@link FlushStateMachine#hasPendingSyncs}. */
  public boolean hasPendingSyncs() {
    return flushes.hasPendingSyncs();
  }

  void reportedWithoutSync(long incarnation, UnsyncedLog.ReportedSize size) {
    unsyncedReport = Optional.of(new UnsyncedReport(incarnation, ++reports));
    content.logged().sizeReported(size);
  }

  /** Takes over a report of a dead process. No incarnation is 0, so the next sync verifies it. */
  void inheritReport(UnsyncedLog.ReportedSize size) {
    content.inheritSize(size);
    reportedWithoutSync(0, size);
  }

  public Optional<UnsyncedReport> unsyncedReport() {
    return unsyncedReport;
  }

  /** The size in that report is on the MRC's disk. */
  public void reportSynced(UnsyncedReport report) {
    unsyncedReport = unsyncedReport.filter(last -> !last.equals(report));
    if (unsyncedReport.isEmpty()) {
      content.logged().sizeSynced();
    }
  }

  /** Whether the file is clean, and this client's writes and their size are on stable storage. */
  public boolean isStable() {
    return isClean() && !hasPendingSyncs() && unsyncedReport.isEmpty();
  }

  LayoutGrowthClient.State growth() {
    return growth;
  }
}
