package io.troupe.gateway.backlog;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.NameText;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Foreseen;
import io.troupe.gateway.succession.Memo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes one {@link Backlog} to the MRC when a batch is full, when a caller waits, or after a
 * short delay. Unanswered batches are resent for as long as the client lives. Thread-safe.
 */
final class Courier {
  private static final Logger LOG = LoggerFactory.getLogger(Courier.class);

  /**
   * A batch of small files costs each replica set a commit, however few it has. A timer may take
   * 150 ms more.
   */
  private static final Duration DELAY = Duration.ofMillis(150);

  private record Waiter(long number, CompletableFuture<Result<Done>> over) {}

  /** Asks that the batch with a certain change be synced. Guarded by the flusher's monitor. */
  private static final class SyncRequest {
    final long number;

    /** The batch in flight contains the change, and requests a sync. */
    boolean isSent;

    boolean isSynced;

    SyncRequest(long number) {
      this.number = number;
    }
  }

  private final Backlogs.Around around;
  private final PartitionId partition;
  private final BacklogShelf.Entry entry;
  private final Backlog backlog;
  private final List<Waiter> waiters = new ArrayList<>();
  private final List<SyncRequest> syncRequests = new ArrayList<>();
  private boolean isDue;
  private boolean hasEnded;
  private long unwelcomeUntil;
  private volatile boolean isBehind;
  private final RefusedChanges refused;

  /**
   * Starts with the changes that are in the file.
   *
   * @param refused receives the changes that the MRC refuses
   */
  Courier(Backlogs.Around around, BacklogShelf.Entry entry, RefusedChanges refused) {
    this.refused = refused;
    this.around = around;
    this.partition = new PartitionId(around.volume(), entry.partition());
    this.entry = entry;
    this.unwelcomeUntil = around.timer().nanos();
    this.backlog = new Backlog(entry.file(), unwelcomeUntil);
    this.isBehind = backlog.size() > 0;
  }

  /** Whether the MRC may lack some changes. */
  boolean isBehind() {
    return isBehind;
  }

  synchronized boolean isWelcome() {
    return !hasEnded && around.timer().nanos() - unwelcomeUntil >= 0;
  }

  /** Stops accepting changes for a second. */
  synchronized void pause() {
    unwelcomeUntil = around.timer().nanos() + Duration.ofSeconds(1).toNanos();
  }

  /**
   * Keeps the timestamps in a backlog monotonic if the clock goes back. Otherwise a later timestamp
   * would be mistaken for another client's change.
   */
  synchronized FileTime notBeforeLast(FileTime now) {
    return backlog.lastTime().filter(last -> last.compareTo(now) > 0).orElse(now);
  }

  /** Appends a change; returns false if the backlog rejects it. On success, call {@link #added}. */
  synchronized boolean add(Foreseen change, boolean opens, Memo memo) {
    boolean isAdded =
        !hasEnded
            && backlog.add(
                change.change(),
                change.subjects(),
                opens,
                around.timer().nanos(),
                number ->
                    memo.note(
                        Memo.Note.deferred(
                            entry.file().holder(), change.attributes().inode(), number)));
    isBehind |= isAdded;
    return isAdded;
  }

  /**
   * Back-pressure: if the backlog is full, completes when its oldest batch is answered or overdue.
   * A change that went to the MRC instead would wait for the whole backlog.
   */
  Optional<CompletionStage<?>> room() {
    CompletableFuture<Result<Done>> over;
    long leftNanos;
    synchronized (this) {
      if (!backlog.isFull() || hasEnded) {
        return Optional.empty();
      }
      leftNanos = backlog.nanosUntilOverdue(around.timer().nanos());
      if (leftNanos <= 0) {
        return Optional.empty();
      }
      over = new CompletableFuture<>();
      waiters.add(new Waiter(backlog.first(), over));
    }
    around.timer().after(Duration.ofNanos(leftNanos), () -> over.complete(Result.ok(Done.DONE)));
    return Optional.of(over);
  }

  /** Sends a batch now or after the delay. The caller must hold no monitor. */
  void added() {
    boolean isNow;
    synchronized (this) {
      isNow = backlog.size() >= Backlog.FULL_BATCH || !waiters.isEmpty();
    }
    if (isNow) {
      send();
    } else {
      sendSoon();
    }
  }

  private void sendSoon() {
    synchronized (this) {
      if (isDue || !isBehind || hasEnded) {
        return;
      }
      isDue = true;
    }
    around
        .timer()
        .after(
            DELAY,
            () -> {
              synchronized (this) {
                isDue = false;
              }
              send();
            });
  }

  synchronized boolean closes(long inode) {
    return backlog.closes(inode);
  }

  synchronized boolean isUnsent(long inode) {
    return backlog.isUnsent(inode);
  }

  synchronized Set<Long> uncounted() {
    return backlog.uncounted();
  }

  /** Completes when the MRC has all changes queued so far, or the request times out. */
  CompletionStage<Result<Done>> handOver() {
    CompletableFuture<Result<Done>> over = new CompletableFuture<>();
    synchronized (this) {
      if (!isBehind || hasEnded) {
        return CompletableFuture.completedFuture(isBehind ? closed() : Result.ok(Done.DONE));
      }
      waiters.add(new Waiter(backlog.last(), over));
    }
    send();
    return over;
  }

  /**
   * Like {@link #handOver}, but the MRC also syncs its log with the last batch, which saves the
   * round trip of a separate sync.
   *
   * @return false if a sync is still needed: there was nothing to send, the last change was already
   *     in flight, or its batch was refused
   */
  CompletionStage<Result<Boolean>> handOverAndSync() {
    SyncRequest request;
    synchronized (this) {
      request = new SyncRequest(backlog.last());
      syncRequests.add(request);
    }
    return handOver().thenApply(result -> withdraw(request, result));
  }

  private synchronized Result<Boolean> withdraw(SyncRequest request, Result<Done> handedOver) {
    syncRequests.remove(request);
    return handedOver.map(done -> request.isSynced);
  }

  /** Returns whether a batch that is about to be sent has to be synced. */
  private synchronized boolean markSyncRequests(Backlog.Batch batch) {
    for (SyncRequest request : syncRequests) {
      long index = request.number - batch.first();
      request.isSent = index >= 0 && index < batch.changes().size();
    }
    return syncRequests.stream().anyMatch(request -> request.isSent);
  }

  private Result<Done> closed() {
    return Result.failed(Errno.EIO, "volume " + partition.volume() + " was closed");
  }

  private void send() {
    Optional<Backlog.Batch> next;
    synchronized (this) {
      next = hasEnded ? Optional.empty() : backlog.next();
    }
    if (next.isEmpty()) {
      return;
    }
    Backlog.Batch batch = next.get();
    // No client may see a name or a size whose data is only in this mount's journal.
    var unused =
        around
            .opens()
            .get()
            .dataSent(batch.writtenFiles())
            .thenAccept(
                sent -> {
                  if (sent instanceof Result.Failed<Done> f) {
                    answered(batch, Map.of(), f.as());
                  } else {
                    send(batch);
                  }
                });
  }

  private void send(Backlog.Batch batch) {
    NewOpens opens = around.opens().get();
    opens.tellCloses(partition);
    Map<Long, Consumer<Boolean>> counting = new HashMap<>();
    batch.opens().forEach((inode, number) -> counting.put(number, opens.counting(inode)));
    long holder = entry.file().holder();
    List<Long> open = List.copyOf(batch.opens().keySet());
    CompletionStage<Result<Taken>> answer =
        (markSyncRequests(batch) ? around.mrc().syncing() : around.mrc())
            .once(
                partition,
                r ->
                    new VolumeCommand.HandOver(
                        holder, batch.first(), batch.changes(), open, opens.session(), r));
    var unused =
        answer
            .exceptionally(
                failure -> Result.failed(Errno.EIO, "cannot send the request: " + failure))
            .thenAccept(result -> answered(batch, counting, result));
  }

  private void answered(
      Backlog.Batch batch, Map<Long, Consumer<Boolean>> counting, Result<Taken> result) {
    long upTo =
        switch (result) {
          case Result.Ok<Taken>(Taken taken) -> taken(batch, taken);
          case Result.Failed<Taken> f ->
              f.errno() == Errno.ESTALE ? Long.MAX_VALUE : 0; // the volume is gone
        };
    counting.forEach((number, counted) -> counted.accept(number <= upTo));
    Backlog.Over over;
    synchronized (this) {
      if (hasEnded) {
        return;
      }
      over = backlog.answered(upTo);
      boolean isClean = result instanceof Result.Ok<Taken>(Taken t) && t.conflicts().isEmpty();
      for (SyncRequest request : syncRequests) {
        request.isSynced |= request.isSent && isClean && request.number <= upTo;
        request.isSent = false;
      }
    }
    around.holder().handedOver(over.subjects());
    over.closed().forEach(around.opens().get()::close);
    tellWaiters(result);
    if (upTo >= batch.first()) {
      added();
    } else {
      sendSoon();
    }
  }

  private long taken(Backlog.Batch batch, Taken taken) {
    if (!taken.isWelcome()) {
      around.holder().dropClaims(partition.number());
    }
    if (!taken.conflicts().isEmpty()) {
      refused(batch, taken);
    }
    return taken.upTo();
  }

  private void refused(Backlog.Batch batch, Taken taken) {
    List<Deferred.Mutation> changes = batch.mutations(taken.refusedFrom(), taken.upTo());
    boolean isCertain = taken.refusedFrom() != 0;
    refused.add(changes, isCertain);
    around.holder().misled(partition.number());
    synchronized (this) {
      // The answer to a recall ends the eviction, so it has to follow all dependent changes.
      waiters.replaceAll(w -> new Waiter(backlog.last(), w.over()));
    }
    for (String why : taken.conflicts()) {
      LOG.error("partition={} event=conflict detail={}", partition, NameText.quote(why));
    }
    if (isCertain) {
      for (Deferred.Mutation c : changes) {
        LOG.error(
            "partition={} inode={} event=change-refused change={}",
            partition,
            c.inode(),
            NameText.quote(c.describe()));
      }
    }
  }

  private void tellWaiters(Result<?> result) {
    List<Waiter> told;
    synchronized (this) {
      isBehind = backlog.size() > 0;
      told =
          waiters.stream()
              .filter(w -> result instanceof Result.Failed<?> || backlog.isTaken(w.number()))
              .toList();
      waiters.removeAll(told);
    }
    told.forEach(w -> w.over().complete(result.map(taken -> Done.DONE)));
  }

  /** Stops flushing. The remaining changes are left for the next mount. */
  void end() {
    synchronized (this) {
      if (hasEnded) {
        return;
      }
      hasEnded = true;
      entry.putBack();
    }
    tellWaiters(closed());
  }
}
