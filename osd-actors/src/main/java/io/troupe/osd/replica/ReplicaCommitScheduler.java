package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.BootId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.NoQuorumException;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectStoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Runs a replica's commits one at a time. It chooses the next commit, tracks the requests that wait
 * for it, and retries if the index is full or overloaded. Requests that arrive during a commit wait
 * for the next one.
 *
 * <p>A commit with an unknown outcome ends the replica. The next entity reads the index, and its
 * new incarnation tells writers that data was lost.
 */
final class ReplicaCommitScheduler {
  /** How often a shutdown retries a sync that finds no space before it drops the data. */
  private static final int STOP_TRIES = 10;

  private static final Duration STOP_RETRY = Duration.ofMillis(300);

  /** The retry delay while the log is temporarily overloaded. */
  static final Duration BUSY_RETRY = Duration.ofMillis(50);

  /** After this many attempts the waiting requests fail with EBUSY. */
  static final int BUSY_TRIES = 60;

  private static final Duration PURGE_RETRY = Duration.ofSeconds(1);

  /** A commit in flight, with the requests that wait for it. */
  private sealed interface Commit {
    record Sync(List<ReplicaRequest.Sync> asked, Durability durability) implements Commit {}

    /** A commit that blocks all requests, such as a truncate or delete. */
    record Exclusive(ReplicaRequest.WithResult<Done> withResult) implements Commit {}

    /** Purges truncated or deleted objects. No request waits for its result. */
    record Purge() implements Commit {}

    record RenewTombstone() implements Commit {}

    /** Deletes the data of an earlier migration attempt before a new one starts. */
    record DiscardOldCopy(ReplicaRequest.PrepareTarget then) implements Commit {}

    record Migration(ReplicaMigrationHandler.MigrationCommit migrationCommit) implements Commit {}
  }

  /** Starts a commit in the store. */
  interface CommitStarter {
    CompletionStage<Void> begin() throws ObjectStoreException;
  }

  private final FileDataHandle objects;
  private final OsdSettings settings;
  private final PerFileRequestScheduler.ReplicaEffects effects;
  private final ReplicaRequestQueue replicaRequestQueue;
  private final ReplicaMigrationHandler replicaMigrationHandler;
  private final ReplicaWriteHandler replicaWriteHandler;
  private @Nullable Commit inFlight;

  /** The requests that the next sync will answer. */
  private List<ReplicaRequest.Sync> nextSync = new ArrayList<>();

  /**
   * The strictest durability that the waiting requests need. A background sync needs no immediate
   * flush.
   */
  private Durability nextDurability = Durability.INTERVAL;

  /** Whether a background sync is due. */
  private boolean syncDue;

  /** The staged blocks have been in the index for a sync interval. */
  private boolean destageDue;

  /** Whether the last commit found no space for its index records. */
  private boolean isOutOfSpace;

  /** No commit starts before {@link #onTimer}. */
  private boolean paused;

  private boolean timerRuns;
  private int busyTries;
  private boolean hasJustPurged;
  private boolean stopping;
  private int stopTriesLeft = STOP_TRIES;
  private boolean ended;

  ReplicaCommitScheduler(
      FileDataHandle objects,
      OsdSettings settings,
      PerFileRequestScheduler.ReplicaEffects effects,
      ReplicaRequestQueue replicaRequestQueue,
      ReplicaMigrationHandler replicaMigrationHandler,
      ReplicaWriteHandler replicaWriteHandler) {
    this.objects = objects;
    this.settings = settings;
    this.effects = effects;
    this.replicaRequestQueue = replicaRequestQueue;
    this.replicaMigrationHandler = replicaMigrationHandler;
    this.replicaWriteHandler = replicaWriteHandler;
    objects.allowStaging();
  }

  // ---- requests that may run during a commit

  /** Whether the commit in flight blocks all requests. */
  boolean blocksAllRequests() {
    return switch (inFlight) {
      case Commit.Exclusive c -> true;
      case Commit.DiscardOldCopy e -> true;
      case Commit.Migration m ->
          !(m.migrationCommit() instanceof ReplicaMigrationHandler.MigrationCommit.UpdateState);
      case Commit.Sync s -> false;
      case Commit.Purge c -> false;
      case Commit.RenewTombstone r -> false;
      case null -> false;
    };
  }

  /**
   * Whether a write may run. At most one more commit's worth of data accumulates during a sync. A
   * retried sync admits no writes, or it would grow with each attempt.
   */
  boolean mayWrite() {
    boolean isBelowLimit = !objects.fillsCommit(settings.maxDirtyObjects());
    return inFlight == null
        ? isBelowLimit || isOutOfSpace
        : inFlight instanceof Commit.Sync && isBelowLimit && !objects.wasRefused();
  }

  /** Whether the index is out of space and the dirty data has reached its limit. */
  boolean isFull() {
    return isOutOfSpace && objects.fillsCommit(settings.maxDirtyObjects());
  }

  boolean isCommitting() {
    return inFlight != null;
  }

  /** Has the dirty data committed now instead of after the sync interval. */
  void syncSoon() {
    syncDue |= objects.isDirty() && !isOutOfSpace;
    beginNext();
  }

  boolean mayBegin() {
    return inFlight == null && !paused;
  }

  // ---- starting commits

  /**
   * Starts a commit that blocks all requests: a truncate, a delete, or a migration request from
   * another OSD.
   */
  void beginExclusive(ReplicaRequest.WithResult<Done> withResult, CommitStarter starter) {
    begin(new Commit.Exclusive(withResult), starter);
  }

  /** Deletes the data of an earlier migration attempt, and then requeues the request. */
  void discardOldCopy(ReplicaRequest.PrepareTarget next) {
    begin(new Commit.DiscardOldCopy(next), objects::delete);
  }

  /** Renews an old tombstone, because a client still accesses the deleted file. */
  void renewTombstone() {
    if (objects.isTombstoneOld() && mayBegin()) {
      begin(new Commit.RenewTombstone(), objects::renewTombstone);
    }
  }

  void sync(ReplicaRequest.Sync asked) {
    nextSync.add(asked);
    nextDurability = nextDurability.strictest(asked.soon() ? Durability.INTERVAL : Durability.SYNC);
    beginNext();
  }

  /** Starts a sync if a write has brought the dirty data to its limit. */
  void written() {
    if (objects.fillsCommit(settings.maxDirtyObjects()) && !isOutOfSpace) {
      syncDue = true;
      beginNext();
    }
  }

  void onTimer() {
    timerRuns = false;
    destageDue |= !paused && objects.hasStagedBlocks();
    paused = false;
    syncDue = stopping || objects.isDirty();
  }

  /** Starts the next commit if possible, and schedules a sync for any remaining dirty data. */
  void advance() {
    beginNext();
    boolean hasWork = objects.isDirty() || (objects.hasStagedBlocks() && !stopping);
    if (hasWork && !timerRuns && !ended) {
      wakeAfter(stopping ? STOP_RETRY : settings.syncInterval());
    }
  }

  private void wakeAfter(Duration delay) {
    timerRuns = true;
    effects.wakeAfter(delay);
  }

  private void pause(Duration delay) {
    paused = true;
    wakeAfter(delay);
  }

  private void begin(Commit what, CommitStarter starter) {
    try {
      CompletionStage<Void> stage = starter.begin();
      inFlight = what;
      effects.watchCommit(stage);
    } catch (ObjectStoreException e) {
      switch (what) {
        case Commit.Exclusive c -> c.withResult().refuse(e.errno(), e.detail());
        case Commit.DiscardOldCopy c -> c.then().refuse(e.errno(), e.detail());
        case Commit.Migration m
            when m.migrationCommit()
                instanceof ReplicaMigrationHandler.MigrationCommit.SwitchOwner ->
            replicaMigrationHandler.core().onSwitchFailed(e.errno(), e.detail());
        case Commit.Migration m -> replicaMigrationHandler.core().notCommitted();
        case Commit.Sync s -> pause(PURGE_RETRY);
        case Commit.Purge c -> pause(PURGE_RETRY);
        case Commit.RenewTombstone r -> pause(PURGE_RETRY);
      }
    }
  }

  private void beginNext() {
    if (inFlight != null || ended || paused || beginMove()) {
      return;
    }
    if (destageDue && !stopping && replicaRequestQueue.reads() == 0) {
      destageDue = false;
      objects.destage();
      syncDue |= objects.isDirty();
    }
    // During a stop, leave the purge to the next entity unless requests are waiting for it.
    boolean purges = objects.needsPurge() && !(stopping && replicaRequestQueue.waiting() == 0);
    boolean syncs = !nextSync.isEmpty() || (syncDue && objects.isDirty());
    if (purges && !(syncs && hasJustPurged)) {
      hasJustPurged = true;
      begin(new Commit.Purge(), objects::purge);
    } else if (syncs) {
      hasJustPurged = false;
      beginSync();
      beginNext(); // in case there was nothing to sync
    }
  }

  /** Starts the commit that a migration has requested, and returns whether one was started. */
  private boolean beginMove() {
    if (replicaMigrationHandler.pendingCommit().isEmpty()
        || stopping
        || (replicaMigrationHandler.blocksAllRequests() && replicaRequestQueue.reads() > 0)) {
      return false;
    }
    ReplicaMigrationHandler.MigrationCommit migrationCommit =
        replicaMigrationHandler.takePendingCommit();
    begin(
        new Commit.Migration(migrationCommit),
        switch (migrationCommit) {
          case ReplicaMigrationHandler.MigrationCommit.UpdateState n ->
              () -> objects.commitMigrationState(n.next());
          case ReplicaMigrationHandler.MigrationCommit.SwitchOwner l ->
              () -> objects.switchOwnerTo(l.migrated());
          case ReplicaMigrationHandler.MigrationCommit.Forget f -> objects::delete;
        });
    return inFlight != null;
  }

  private void beginSync() {
    List<ReplicaRequest.Sync> asked = nextSync;
    nextSync = new ArrayList<>();
    Durability durability = nextDurability;
    nextDurability = Durability.INTERVAL;
    syncDue = false;
    if (objects.needsSync(durability)) {
      begin(new Commit.Sync(asked, durability), () -> objects.sync(durability));
    } else {
      ReplicaRequest.answer(asked, Result.ok(synced()));
    }
  }

  // ---- replies to syncs

  /**
   * Returns the reply to a sync. After a migration, all writes acknowledged here are durable at the
   * new owner.
   */
  private DataSyncReply synced() {
    return objects.migrationState() instanceof MigrationState.Migrated g
        ? g.last()
        : new DataSyncReply(objects.incarnation(), BootId.ID, true);
  }

  /**
   * Answers a sync on behalf of a former owner. Its acknowledged writes are either durable here or
   * were lost before the migration.
   */
  Result<DataSyncReply> syncedBy(OsdId former) {
    return switch (objects.migrationState()) {
      case MigrationState.Migrated g ->
          Result.failed(Errno.EBUSY, "the data has migrated to OSD " + g.to());
      case MigrationState.Incoming c ->
          Result.failed(Errno.EBUSY, "the migration to this OSD has not finished");
      case MigrationState.Local h -> Result.ok(lastOf(former));
      case MigrationState.Outgoing g -> Result.ok(lastOf(former));
    };
  }

  private DataSyncReply lastOf(OsdId former) {
    return objects.formerOsds().stream()
        .filter(f -> f.osd().equals(former))
        .findFirst()
        .map(MigrationSourceOsd::last)
        .orElse(DataSyncReply.UNKNOWN);
  }

  // ---- commit completion

  /**
   * Handles the end of the commit in flight.
   *
   * @param failure the cause, or null on success
   */
  void onCommitDone(@Nullable Throwable failure) {
    Commit done = inFlight;
    if (done == null) {
      return; // the replica has stopped meanwhile
    }
    inFlight = null;
    isOutOfSpace = false;
    int epoch = objects.truncateEpoch();
    if (failure == null) {
      objects.committed();
      busyTries = 0;
      replicaMigrationHandler.core().preserved(objects.lastPreserved());
      if (objects.truncateEpoch() != epoch
          && done instanceof Commit.Exclusive(ReplicaRequest.Truncate truncate)) {
        replicaMigrationHandler.truncated(truncate);
      }
      succeeded(done);
    } else if (rootOf(failure) instanceof StoreException e
        && e.kind() == StoreException.Kind.NO_SPACE) {
      isOutOfSpace = true;
      objects.notCommitted();
      onNoSpace(done, e);
    } else if (rootOf(failure) instanceof StoreException e
        && e.kind() == StoreException.Kind.OVERLOADED) {
      objects.notCommitted();
      retryLater(done, e);
    } else {
      failPermanently(done, failure);
    }
    if (stopping && (isOutOfSpace || paused) && --stopTriesLeft <= 0) {
      abandonUnsynced();
    }
    syncDue |= stopping;
  }

  private void succeeded(Commit done) {
    switch (done) {
      case Commit.Sync s -> ReplicaRequest.answer(s.asked(), Result.ok(synced()));
      case Commit.Exclusive c when objects.mustRepeat() ->
          replicaRequestQueue.addFirst(c.withResult());
      case Commit.Exclusive c -> {
        if (c.withResult() instanceof ReplicaRequest.Delete) {
          replicaMigrationHandler.deleted();
        } else if (c.withResult() instanceof ReplicaRequest.PrepareTarget) {
          replicaWriteHandler.resetAppendState();
        }
        c.withResult().answer().accept(Result.ok(Done.DONE));
      }
      case Commit.Purge c -> {}
      case Commit.RenewTombstone r -> {}
      case Commit.DiscardOldCopy e -> replicaRequestQueue.addFirst(e.then());
      case Commit.Migration m -> replicaMigrationHandler.committed(m.migrationCommit());
    }
  }

  private void onNoSpace(Commit done, StoreException refusal) {
    String detail =
        lacksQuorum(refusal) ? "the disk of a replica is full" : "no space for the object index";
    switch (done) {
      case Commit.Sync s -> refuse(s, Errno.ENOSPC, detail);
      case Commit.Exclusive c -> refuse(c, Errno.ENOSPC, detail);
      case Commit.Purge c -> pause(PURGE_RETRY);
      case Commit.RenewTombstone r -> pause(PURGE_RETRY);
      case Commit.DiscardOldCopy e -> refuse(e, Errno.ENOSPC, detail);
      case Commit.Migration m -> replicaMigrationHandler.core().notCommitted();
    }
    if (stopping && !paused) {
      pause(STOP_RETRY);
    }
  }

  /**
   * Retries a commit that the overloaded index refused. The waiting requests fail only if that
   * persists.
   */
  private void retryLater(Commit done, StoreException refusal) {
    boolean retriesExhausted = ++busyTries > BUSY_TRIES || lacksQuorum(refusal);
    if (retriesExhausted) {
      busyTries = 0;
    }
    String detail =
        lacksQuorum(refusal)
            ? "too few replicas answer"
            : "the OSD's write-ahead log is overloaded";
    switch (done) {
      case Commit.Sync s when retriesExhausted -> refuse(s, Errno.EBUSY, detail);
      case Commit.Sync s -> {
        nextSync.addAll(0, s.asked());
        nextDurability = nextDurability.strictest(s.durability());
      }
      case Commit.Exclusive c when retriesExhausted -> refuse(c, Errno.EBUSY, detail);
      case Commit.Exclusive c -> replicaRequestQueue.addFirst(c.withResult());
      case Commit.Purge c -> {}
      case Commit.RenewTombstone r -> {}
      case Commit.DiscardOldCopy e -> replicaRequestQueue.addFirst(e.then());
      case Commit.Migration m -> replicaMigrationHandler.core().notCommitted();
    }
    pause(stopping ? STOP_RETRY : BUSY_RETRY);
  }

  /** Such a commit has been retried for seconds already. */
  static boolean lacksQuorum(StoreException refusal) {
    return refusal.getCause() instanceof NoQuorumException;
  }

  /** Ends the replica and declares its unsynced data lost. */
  private void failPermanently(Commit commit, Throwable failure) {
    ended = true;
    effects.failed(failure);
    objects.abandon();
    // The next entity reads the outcome of a migration commit from the index.
    refuse(
        commit,
        isMasterChange(failure) ? Errno.EBUSY : Errno.EIO,
        "a commit failed: " + rootOf(failure));
  }

  /** Fails the requests that wait for the commit. */
  private static void refuse(Commit commit, Errno errno, String detail) {
    switch (commit) {
      case Commit.Sync s -> ReplicaRequest.answer(s.asked(), Result.failed(errno, detail));
      case Commit.Exclusive c -> c.withResult().refuse(errno, detail);
      case Commit.Purge c -> {}
      case Commit.RenewTombstone r -> {}
      case Commit.DiscardOldCopy e -> e.then().refuse(errno, detail);
      case Commit.Migration m -> {}
    }
  }

  /** Whether the client should retry at the current master, which knows the commit's outcome. */
  private static boolean isMasterChange(Throwable failure) {
    Throwable root = rootOf(failure);
    return root instanceof NotReplicaSetMasterException
        || (root instanceof ObjectStoreException f && f.errno() == Errno.EBUSY);
  }

  private static Throwable rootOf(Throwable t) {
    return t instanceof CompletionException && t.getCause() != null ? t.getCause() : t;
  }

  // ---- shutdown

  /** Starts the final sync. No new writes arrive afterwards. */
  void stop() {
    stopping = true;
    syncDue = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Whether no commit is in flight and, after {@link #stop}, none is needed. */
  boolean isIdle() {
    return inFlight == null && (!objects.isDirty() || ended || stopTriesLeft <= 0);
  }

  /**
   * Drops dirty data that no sync has acknowledged. The next incarnation reveals the loss to its
   * writers.
   */
  private void abandonUnsynced() {
    if (objects.isDirty()) {
      effects.unsyncedDataDropped(objects.dirtyObjects());
    }
    refuseNext(Errno.ENOSPC, "no space for the object index");
  }

  /** Fails the requests that wait for a sync that has not started. */
  void refuseNext(Errno errno, String detail) {
    ReplicaRequest.answer(nextSync, Result.failed(errno, detail));
    nextSync.clear();
  }

  /** Fails the commit in flight after the replica has stopped, cleanly or not. */
  void onStopped() {
    Commit open = inFlight;
    inFlight = null;
    ended = true;
    if (open != null) {
      refuse(open, Errno.EIO, "the replica was stopped");
    }
  }

  /** Whether no further commit will start. */
  boolean hasEnded() {
    return ended;
  }

  @Override
  public String toString() {
    return "committing " + inFlight;
  }
}
