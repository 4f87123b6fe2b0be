package io.troupe.gateway.backlog;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes one {@link MetadataWriteBackQueue} to the MRC when a batch is full, when a caller waits,
 * or after a short delay. The MRC answers a batch when it is on disk. Unanswered batches are resent
 * for as long as the client lives. Confined to the gateway actor.
 */
final class MetadataWriteBackFlusher {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataWriteBackFlusher.class);

  /**
   * A batch of small files costs each replica set a commit, however few it has. A timer may take
   * 150 ms more.
   */
  private static final Duration DELAY = Duration.ofMillis(150);

  private record Waiter(long number, CompletableFuture<Result<Done>> done) {}

  private final MetadataWriteBack.WriteBackContext context;
  private final PartitionId partition;
  private final BacklogShelf.Entry entry;
  private final MetadataWriteBackQueue backlog;
  private final List<Waiter> waiters = new ArrayList<>();
  private boolean isScheduled;
  private boolean isClosed;
  private long pausedUntilNanos;

  /** The inodes whose last names the queued changes remove, by the number of the change. */
  private final NavigableMap<Long, Long> deletions = new TreeMap<>();

  private boolean isDirty;
  private final RejectedMetadataChangeTracker refused;

  /**
   * Starts with the changes that are in the file.
   *
   * @param refused receives the changes that the MRC refuses
   */
  MetadataWriteBackFlusher(
      MetadataWriteBack.WriteBackContext context,
      BacklogShelf.Entry entry,
      RejectedMetadataChangeTracker refused) {
    this.refused = refused;
    this.context = context;
    this.partition = new PartitionId(context.volume(), entry.partition());
    this.entry = entry;
    this.pausedUntilNanos = context.timer().nanos();
    this.backlog = new MetadataWriteBackQueue(entry.file(), pausedUntilNanos);
    this.isDirty = backlog.size() > 0;
  }

  /** Whether the MRC may lack some changes. */
  boolean isDirty() {
    return isDirty;
  }

  boolean isAccepting() {
    return !isClosed && context.timer().nanos() - pausedUntilNanos >= 0;
  }

  /** Whether the oldest change has waited so long that no more are accepted. */
  boolean isOverdue() {
    return backlog.nanosUntilOverdue(context.timer().nanos()) < 0;
  }

  /** Stops accepting changes for a second. */
  void pause() {
    pausedUntilNanos = context.timer().nanos() + Duration.ofSeconds(1).toNanos();
  }

  /**
   * Keeps the timestamps in a write-back queue monotonic if the clock goes back. Otherwise a later
   * timestamp would be mistaken for another client's change.
   */
  FileTime notBeforeLast(FileTime now) {
    return backlog.lastTime().filter(last -> last.compareTo(now) > 0).orElse(now);
  }

  /**
   * Appends a change; returns false if the write-back queue rejects it. On success, call {@link
   * #sendOrSchedule}.
   */
  boolean add(PredictedMetadataChange change, boolean opens, IdempotencyRecord idempotency) {
    long nanos = context.timer().nanos();
    LongConsumer note =
        number ->
            idempotency.note(
                IdempotencyRecord.Note.deferred(
                    entry.file().holder(), change.attributes().inode(), number));
    boolean freesData =
        change.deletesFile()
            && context.opens().get().hasBufferedWrites(change.attributes().inode());
    boolean isAdded =
        !isClosed
            && (freesData
                ? backlog.addBeyondLimits(change.change(), change.subjects(), opens, nanos, note)
                : backlog.add(change.change(), change.subjects(), opens, nanos, note));
    isDirty |= isAdded;
    if (isAdded && change.deletesFile()) {
      deletions.put(backlog.last(), change.attributes().inode());
    }
    return isAdded;
  }

  /**
   * Back-pressure: if the write-back queue is full, completes when its oldest batch is answered or
   * overdue. A change that went to the MRC instead would wait for the whole write-back queue.
   */
  Optional<CompletionStage<?>> awaitCapacity() {
    if (!backlog.isFull() || isClosed) {
      return Optional.empty();
    }
    long leftNanos = backlog.nanosUntilOverdue(context.timer().nanos());
    if (leftNanos <= 0) {
      return Optional.empty();
    }
    CompletableFuture<Result<Done>> done =
        context.timer().delayed(Duration.ofNanos(leftNanos), Result.ok(Done.DONE));
    waiters.add(new Waiter(backlog.first(), done));
    return Optional.of(done);
  }

  /** Sends a batch now or after the delay. */
  void sendOrSchedule() {
    if (backlog.size() >= MetadataWriteBackQueue.FULL_BATCH || !waiters.isEmpty()) {
      send();
    } else {
      scheduleSend();
    }
  }

  private void scheduleSend() {
    if (isScheduled || !isDirty || isClosed) {
      return;
    }
    isScheduled = true;
    context
        .timer()
        .after(
            DELAY,
            () -> {
              isScheduled = false;
              send();
            });
  }

  void onDataDiscarded(long inode) {
    backlog.onDataDiscarded(inode);
  }

  boolean closeLocally(long inode) {
    return backlog.closeLocally(inode);
  }

  Optional<ReplicaLocationList> reopenLocally(long inode) {
    return isClosed ? Optional.empty() : backlog.reopenLocally(inode);
  }

  boolean isUnsent(long inode) {
    return backlog.isUnsent(inode);
  }

  /** See {@link MetadataWriteBackQueue#maySendCreateEarly}. */
  boolean maySendCreateEarly(long inode) {
    return isAccepting() && waiters.isEmpty() && backlog.maySendCreateEarly(inode);
  }

  Set<Long> uncountedOpens() {
    return backlog.uncountedOpens();
  }

  /** Completes when the MRC has all changes queued so far, or the request times out. */
  CompletionStage<Result<Done>> flush() {
    CompletableFuture<Result<Done>> done = new CompletableFuture<>();
    if (!isDirty || isClosed) {
      return CompletableFuture.completedFuture(isDirty ? closedError() : Result.ok(Done.DONE));
    }
    waiters.add(new Waiter(backlog.last(), done));
    send();
    return done;
  }

  /**
   * Like {@link #flush}, for a caller that needs all earlier commits of the partition to be
   * durable.
   *
   * @return false if a separate sync is still needed, because no new batch had to be sent
   */
  CompletionStage<Result<Boolean>> flushAndSync() {
    boolean sendsBatch = backlog.hasUnsentChanges();
    return flush().thenApply(result -> result.map(done -> sendsBatch));
  }

  private Result<Done> closedError() {
    return Result.failed(Errno.EIO, "this client has closed volume " + partition.volume());
  }

  private void send() {
    Optional<MetadataWriteBackQueue.Batch> next =
        isClosed
            ? Optional.empty()
            : waiters.isEmpty()
                ? backlog.nextBatchWithoutOpenFile(context.timer().nanos())
                : backlog.nextBatch();
    next.ifPresent(this::sendAfterData);
  }

  /** A create with a size mark does not wait for its data: see {@code FileFlusher.syncNewFile}. */
  private void sendAfterData(MetadataWriteBackQueue.Batch batch) {
    var unused =
        context
            .opens()
            .get()
            .awaitDataSent(batch.writtenFiles())
            .thenAccept(
                sent -> {
                  if (sent instanceof Result.Failed<Done> f) {
                    onReply(batch, Map.of(), f.as());
                  } else {
                    backlog
                        .extendOverDiscardingUnlinks()
                        .ifPresentOrElse(this::sendAfterData, () -> send(batch));
                  }
                });
  }

  private void send(MetadataWriteBackQueue.Batch batch) {
    WriteBackOpenCounts opens = context.opens().get();
    WriteBackOpenCounts.CarriedCloses closes = opens.takeCloses(partition);
    Map<Long, Consumer<Boolean>> counting = new HashMap<>();
    batch.opens().forEach((inode, number) -> counting.put(number, opens.beginOpen(inode)));
    long holder = entry.file().holder();
    List<Long> open = List.copyOf(batch.opens().keySet());
    CompletionStage<Result<WriteBackBatchAck>> answer =
        context
            .mrc()
            .syncing()
            .once(
                partition,
                r ->
                    new VolumeCommand.HandOver(
                        holder,
                        batch.first(),
                        batch.changes(),
                        open,
                        opens.session(),
                        r,
                        Optional.empty(),
                        closes.incarnation(),
                        closes.number(),
                        closes.inodes()));
    var unused =
        answer
            .exceptionally(
                failure -> Result.failed(Errno.EIO, "cannot send the request: " + failure))
            .thenAccept(
                result -> {
                  closes
                      .onReply()
                      .accept(
                          result instanceof Result.Ok<WriteBackBatchAck>(var ack)
                              && ack.hasClosed());
                  onReply(batch, counting, result);
                });
  }

  private void onReply(
      MetadataWriteBackQueue.Batch batch,
      Map<Long, Consumer<Boolean>> counting,
      Result<WriteBackBatchAck> result) {
    long upTo =
        switch (result) {
          case Result.Ok<WriteBackBatchAck>(WriteBackBatchAck ack) -> onBatchResult(batch, ack);
          case Result.Failed<WriteBackBatchAck> f ->
              f.errno() == Errno.ESTALE ? Long.MAX_VALUE : 0; // the volume is gone
        };
    counting.forEach((number, counted) -> counted.accept(number <= upTo));
    if (isClosed) {
      return;
    }
    MetadataWriteBackQueue.BatchOutcome outcome = backlog.onReply(upTo);
    context.holder().handedOver(outcome.subjects());
    Map<Long, Long> stored = deletions.headMap(upTo, true);
    stored.values().forEach(context.opens().get()::unlinkStored);
    stored.clear();
    outcome.closed().forEach(context.opens().get()::close);
    completeWaiters(result);
    if (upTo >= batch.first() && upTo < batch.last()) {
      send(); // the MRC has stopped at a conflict or at its size limit
    } else if (upTo >= batch.first()) {
      sendOrSchedule();
    } else {
      scheduleSend();
    }
  }

  private long onBatchResult(MetadataWriteBackQueue.Batch batch, WriteBackBatchAck ack) {
    if (!ack.isWelcome()) {
      context.holder().dropClaims(partition.number());
    }
    if (!ack.conflicts().isEmpty()) {
      onRefusal(batch, ack);
    }
    return ack.upTo();
  }

  private void onRefusal(MetadataWriteBackQueue.Batch batch, WriteBackBatchAck ack) {
    List<BufferedMetadataChange.Mutation> changes = batch.mutations(ack.refusedFrom(), ack.upTo());
    boolean isCertain = ack.refusedFrom() != 0;
    refused.add(changes, isCertain, ack.isSetAside());
    context.holder().misled(partition.number());
    // The answer to a recall ends an eviction, so it has to follow all dependent changes.
    waiters.replaceAll(w -> new Waiter(backlog.last(), w.done()));
    for (String reason : ack.conflicts()) {
      LOG.error(
          "partition={} event=conflict detail={}", partition, FileNameTextEncoding.quote(reason));
    }
    if (isCertain) {
      for (BufferedMetadataChange.Mutation c : changes) {
        LOG.error(
            "partition={} inode={} event={} change={}",
            partition,
            c.inode(),
            ack.isSetAside() ? "change-set-aside" : "change-refused",
            FileNameTextEncoding.quote(c.describe()));
      }
    }
  }

  private void completeWaiters(Result<?> result) {
    isDirty = backlog.size() > 0;
    List<Waiter> ready =
        waiters.stream()
            .filter(w -> result instanceof Result.Failed<?> || backlog.isFlushed(w.number()))
            .toList();
    waiters.removeAll(ready);
    ready.forEach(w -> w.done().complete(result.map(ack -> Done.DONE)));
  }

  /** Stops flushing. The remaining changes are left for the next mount. */
  void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    entry.putBack();
    completeWaiters(closedError());
  }
}
