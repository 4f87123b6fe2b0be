package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.journal.BatchSyncPolicy;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.namespace.ExplicitMtimeTracker;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.namespace.QuotaShortfall;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.mrc.read.CorruptRecordReporter;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Group commit for a partition. Changes queue up while a batch is being persisted, and then form
 * the next batch. Each is validated against the records and the preceding changes, one event
 * carries the result, and all are answered when it is committed.
 *
 * <p>The records must not be read while a batch with an unknown outcome may be in flight: at
 * startup, since a previous Volume may have left one, and after a failed persist, since a write
 * that timed out may still commit. {@link #recovered} ends both states.
 *
 * <p>Single-threaded; all I/O goes through the {@link CommitSink}.
 */
final class MetadataChangeBatcher {
  /** Persists batches. */
  interface CommitSink {
    DiskSpaceStatus diskSpace();

    /** Starts writing a batch; {@link #committed} or {@link #failed} follows. */
    void commit(MetadataBatchEvent event);

    /** The transaction lock records may have changed. */
    void transactionLocksChanged();

    /** The objects of these files may be deleted. */
    void discarded(List<PartitionMetadataReader.DeletedFile> files);
  }

  /** Obtains quota from other partitions. */
  interface QuotaSource {
    /** Requests the missing quota. Replies once, asynchronously, and the change is then retried. */
    void find(QuotaShortfall quotaShortfall, Consumer<QuotaGrantReply.Verdict> answer);

    /** Deducts this partition's overdraft, for example after a chown, from the others' quota. */
    void settle(Account account);

    /**
     * Runs an action after {@link QueuedMetadataChange#QUOTA_RETRY_DELAY}, with the elapsed
     * milliseconds.
     */
    void pause(LongConsumer action);

    /** A file has lost its last name, and frees its quota with its last close. */
    default void orphaned(long inode) {}
  }

  /** The queries and notifications about open files that batches need. */
  interface OpenFileHooks {

    boolean mayBeOpen(long inode);

    /** These files are deleted when the batch in flight commits. */
    void deletedByBatch(Set<Long> inodes);

    /** A file that may be open has lost its last name. */
    void unlinked(long inode);

    /** The batch has been answered or discarded. */
    void batchEnded();
  }

  private final PartitionId partition;
  private final MrcSettings settings;
  private final CacheMissLoader loader;
  private final FilePlacement placement;
  private final DirectoryPlacement directories;
  private final PartitionLeadership leadership;
  private final Clock clock;
  private final RetryDeduplicator retryDeduplicator;
  private final OpenFileHooks openFileHooks;
  private final DelegationTable delegationTable;
  private final Runnable onFeedChanged;
  private final QuotaSource quotaSource;
  private final CommitSink commitSink;
  private final BatchSyncPolicy syncPolicy;
  private final CorruptRecordReporter corruptRecordReporter;
  private final ExplicitMtimeTracker explicitMtimes = new ExplicitMtimeTracker();
  private final Deque<QueuedMetadataChange<?>> pending = new ArrayDeque<>();
  private List<QueuedMetadataChange<?>> inFlight = List.of();
  private List<Runnable> replies = List.of();

  /** Whether the batch in flight changes transaction locks. */
  private boolean changesTransactionLocks;

  private boolean isRecovered;
  private boolean building;
  private boolean isFrozen;

  /** The clients' changes that wait for a snapshot to be taken. */
  private final List<QueuedMetadataChange<?>> frozen = new ArrayList<>();

  private Optional<Set<SnapshotSafetyRule>> snapshotRules = Optional.empty();
  private Optional<LongConsumer> relinked = Optional.empty();

  /** The same limit as for requests that wait for the lease. */
  private static final int MAX_WAITING = 10_000;

  private record WaitingAction(Runnable action, Optional<Consumer<String>> refuse, Instant since) {}

  /** The actions that wait for recovery. */
  private List<WaitingAction> waiting = new ArrayList<>();

  /** Batches written by any Volume of this partition, as far as it is known. */
  private long written;

  /**
   * Creates a batcher that waits for recovery.
   *
   * @param placement chooses the OSDs of a new file
   * @param onFeedChanged runs when the change feed has new notices
   */
  MetadataChangeBatcher(
      PartitionId partition,
      MrcSettings settings,
      CacheMissLoader loader,
      FilePlacement placement,
      DirectoryPlacement directories,
      PartitionLeadership leadership,
      Clock clock,
      RetryDeduplicator retryDeduplicator,
      OpenFileHooks openFileHooks,
      DelegationTable delegationTable,
      QuotaSource quotaSource,
      Runnable onFeedChanged,
      CommitSink commitSink) {
    this.partition = partition;
    this.settings = settings;
    this.loader = loader;
    this.placement = placement;
    this.directories = directories;
    this.leadership = leadership;
    this.clock = clock;
    this.retryDeduplicator = retryDeduplicator;
    this.openFileHooks = openFileHooks;
    this.delegationTable = delegationTable;
    this.onFeedChanged = onFeedChanged;
    this.quotaSource = quotaSource;
    this.commitSink = commitSink;
    this.syncPolicy = new BatchSyncPolicy(settings.durability());
    this.corruptRecordReporter = new CorruptRecordReporter(partition);
  }

  /** Takes effect with the next batch. */
  void setDurability(MetadataDurability durability) {
    syncPolicy.setDurability(durability);
  }

  /** Takes effect with the next batch; see {@link NamespaceWriter#recordParents}. */
  void recordParents(LongConsumer listener) {
    relinked = Optional.of(listener);
  }

  /**
   * Takes effect with the next batch; see {@link io.troupe.mrc.namespace.SnapshotWriter#enable}.
   */
  void enableSnapshots(Set<SnapshotSafetyRule> rules) {
    snapshotRules = Optional.of(rules);
  }

  /** Holds back clients' changes from the next batch on, or lets them continue. */
  void setFrozen(boolean now) {
    isFrozen = now;
    if (!now) {
      frozen.reversed().forEach(pending::addFirst);
      frozen.clear();
      next();
    }
  }

  /** Returns the number of the batch that waits for the disk, to write or to load records. */
  OptionalLong inFlightBatch() {
    return inFlight.isEmpty() && !loader.isLoading()
        ? OptionalLong.empty()
        : OptionalLong.of(written);
  }

  boolean isIdle() {
    return inFlight.isEmpty() && pending.isEmpty() && frozen.isEmpty() && waiting.isEmpty();
  }

  // ---- recovery

  /** Whether the records may be read. */
  boolean isRecovered() {
    return isRecovered;
  }

  /**
   * Runs an action that reads records, as soon as recovery is complete.
   *
   * @param refuse receives the reason if the action is dropped, for callers that time out and
   *     retry; if empty, the action always runs
   */
  void whenRecovered(Runnable action, Optional<Consumer<String>> refuse) {
    if (isRecovered) {
      action.run();
    } else if (refuse.isPresent() && waiting.size() >= MAX_WAITING) {
      refuse.get().accept(diskHungMessage());
    } else {
      waiting.add(new WaitingAction(action, refuse, clock.instant()));
    }
  }

  private String diskHungMessage() {
    return "the disk of partition " + partition + " is not responding";
  }

  /**
   * Completes recovery: no write is in flight any more.
   *
   * @param highest the number of batches ever written, which shows whether the failed one was
   */
  void recovered(long highest) {
    boolean isWritten = highest > written;
    written = highest;
    isRecovered = true;
    commitSink.transactionLocksChanged();
    if (!inFlight.isEmpty()) {
      if (isWritten) {
        syncPolicy.committed();
        sendReplies();
      } else {
        Errno errno = commitSink.diskSpace() == DiskSpaceStatus.NONE ? Errno.ENOSPC : Errno.EIO;
        // Make the client retry: a delayed attempt could still apply the change after a final
        // error.
        inFlight.forEach(
            o ->
                o.fail(
                    o.id().isPresent() ? Errno.EAGAIN : errno,
                    "the MRC could not write its journal"));
        ended();
      }
    }
    List<WaitingAction> waited = waiting;
    waiting = new ArrayList<>();
    Instant oldest = clock.instant().minus(StartupRequestStash.MAX_WAIT);
    for (WaitingAction w : waited) {
      if (w.refuse().isPresent() && w.since().isBefore(oldest)) {
        w.refuse().get().accept(diskHungMessage());
      } else {
        w.action().run();
      }
    }
    next();
  }

  /** Handles a failed persist. {@link #recovered} determines whether the batch was written. */
  void failed() {
    isRecovered = false;
  }

  /**
   * Handles a batch that was definitely not written. Retries learn the cause, or succeed if there
   * is space.
   */
  void refused(String why) {
    isRecovered = false; // until a new committer has recovered
    inFlight.forEach(o -> o.fail(Errno.EAGAIN, why));
    ended();
  }

  // ---- batches

  void add(QueuedMetadataChange<?> operation) {
    if (retryDeduplicator.join(operation, clock.instant())) {
      return;
    }
    if (pending.size() + frozen.size() >= settings.maxPending()) {
      operation.fail(Errno.EAGAIN, "partition " + partition + " has too many changes waiting");
      return;
    }
    retryDeduplicator.markQueued(operation);
    operation.requestedAt(clock.instant());
    pending.add(operation);
    next();
  }

  /** Builds batches without reentrancy, since two batches must not be based on the same state. */
  private void next() {
    if (!building) {
      building = true;
      try {
        build();
      } finally {
        building = false;
      }
    }
  }

  private boolean hasNext() {
    return !pending.isEmpty() && !pending.element().holdsQueue();
  }

  private void build() {
    while (isRecovered && inFlight.isEmpty() && hasNext()) {
      if (!leadership.mayChange()) {
        failPending(Errno.EAGAIN, "partition " + partition + " has lost its lease");
        continue; // the failure callbacks may have queued more changes
      }
      Instant now = clock.instant();
      DiskSpaceStatus diskSpace = commitSink.diskSpace();
      UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(loader.records());

      NamespaceWriter change =
          new NamespaceWriter(
              partition,
              overlay,
              FileTime.of(now),
              placement,
              directories,
              openFileHooks::mayBeOpen,
              explicitMtimes);
      if (relinked.isPresent()) {
        change.recordParents(relinked.get());
      }
      snapshotRules.ifPresent(change.snapshots()::enable);
      List<QueuedMetadataChange<?>> batch = new ArrayList<>();
      boolean isAborted = false;
      List<Runnable> batchAnswers = new ArrayList<>();
      boolean reclaims = true;
      boolean sync = syncPolicy.begin(change);
      while (!isAborted
          && batch.size() < settings.maxBatch()
          && overlay.bytes() < leadership.maxBatchBytes()
          && hasNext()) {
        QueuedMetadataChange<?> operation = pending.remove();
        if (isFrozen && operation.waitsWhileFrozen()) {
          frozen.add(operation);
          continue;
        }
        retryDeduplicator.markDequeued(operation);
        if (operation.isExpired(now)) {
          operation.fail(Errno.EAGAIN, diskHungMessage());
          continue;
        }
        Optional<Runnable> answer = Optional.empty();
        try {
          answer =
              operation.apply(
                  change,
                  diskSpace,
                  delegationTable,
                  quotaSource,
                  loader,
                  this::guarded,
                  () -> resume(operation));
          if (answer.isEmpty()) {
            retryDeduplicator.markQueued(operation);
            if (operation.holdsQueue()) {
              pending.addFirst(operation);
            }
            requeue(batch);
          }
        } catch (StoreException e) {
          requeue(batch);
          operation.fail(
              leadership.requestHandover() ? Errno.EAGAIN : Errno.EIO,
              corruptRecordReporter.report(e));
        }
        if (answer.isEmpty()) {
          isAborted = true;
          continue;
        }
        batchAnswers.add(answer.get());
        batch.add(operation);
        reclaims &=
            diskSpace != DiskSpaceStatus.THERE || operation.reclaims(); // a refusal needs no space
        sync |= operation.syncs();
      }
      if (isAborted) {
        continue;
      }
      if (batch.isEmpty()) {
        ended(); // all had expired, and a commit without changes would not count as in flight
        continue;
      }
      if (!delegationTable.isSaved()) {
        saveDelegationRecords(change, batchAnswers);
      }
      for (long inode : change.unlinks().unlinked()) {
        quotaSource.orphaned(inode);
        batchAnswers.add(() -> openFileHooks.unlinked(inode));
      }
      List<PartitionMetadataReader.DeletedFile> discarded = change.unlinks().discarded();
      if (!discarded.isEmpty()) {
        batchAnswers.add(() -> commitSink.discarded(discarded));
      }
      if (overlay.changes(MetadataTableId.FEED)) {
        batchAnswers.add(onFeedChanged);
      }
      inFlight = batch;
      changesTransactionLocks = overlay.changes(MetadataTableId.HOLD);
      replies = batchAnswers;
      if (overlay.isEmpty() && !syncPolicy.needsCommit(sync)) {
        sendReplies();
        continue;
      }
      openFileHooks.deletedByBatch(change.unlinks().removed());
      commitSink.commit(
          syncPolicy.event(leadership.logEpoch(), changesOf(overlay), reclaims, sync));
    }
  }

  private void saveDelegationRecords(NamespaceWriter change, List<Runnable> batchAnswers) {
    guarded(() -> batchAnswers.addFirst(delegationTable.saveHolders(change::updateHolderRecord)));
    guarded(() -> batchAnswers.addFirst(delegationTable.claims().save(change::recordClaims)));
  }

  /**
   * Requeues a change after an exclusive holder has flushed, or a quota request or a load has
   * ended.
   */
  private void resume(QueuedMetadataChange<?> operation) {
    if (operation.holdsQueue()) {
      operation.releaseQueue();
    } else {
      pending.add(operation);
    }
    next();
  }

  /**
   * Discards the batch and requeues its changes, because a blocked or failed change may have
   * modified the overlay.
   */
  private void requeue(List<QueuedMetadataChange<?>> others) {
    for (QueuedMetadataChange<?> operation : others.reversed()) {
      retryDeduplicator.markQueued(operation);
      pending.addFirst(operation);
    }
    ended();
  }

  private static List<RecordChange> changesOf(UncommittedRecordOverlay overlay) {
    List<RecordChange> changes = new ArrayList<>();
    overlay.forEach(
        (table, key, value) -> changes.add(new RecordChange(table.index(), key, value)));
    return changes;
  }

  /** Handles the commit of the batch in flight. */
  void committed() {
    written++;
    syncPolicy.committed();
    if (changesTransactionLocks) {
      commitSink.transactionLocksChanged();
    }
    sendReplies();
    next();
  }

  /**
   * Runs all replies before any change that they queue, since the next batch must know all opens.
   */
  private void sendReplies() {
    replies.forEach(this::guarded);
    ended();
  }

  private void guarded(Runnable answer) {
    try {
      answer.run();
    } catch (StoreException e) {
      corruptRecordReporter.report(
          e); // the other replies must still run; the unanswered client retries
    }
  }

  private void ended() {
    inFlight = List.of();
    replies = List.of();
    List<Runnable> reads = delegationTable.batchEnded();
    openFileHooks.batchEnded();
    reads.forEach(Runnable::run);
  }

  private void failPending(Errno errno, String detail) {
    List<QueuedMetadataChange<?>> refused = List.copyOf(pending);
    pending.clear();
    refused.forEach(retryDeduplicator::markDequeued);
    refused.forEach(o -> o.fail(errno, detail));
  }

  /** Fails all requests with EAGAIN, regardless of the outcome of the batch in flight. */
  void shutDown(String why) {
    isRecovered = false; // prevents new batches
    setFrozen(false);
    inFlight.forEach(o -> o.fail(Errno.EAGAIN, why));
    while (!pending.isEmpty()) {
      failPending(Errno.EAGAIN, why);
    }
    waiting.forEach(w -> w.refuse().ifPresent(r -> r.accept(why)));
  }
}
