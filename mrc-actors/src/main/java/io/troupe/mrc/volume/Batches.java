package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.namespace.Lack;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Overlay;
import io.troupe.mrc.namespace.Records;
import io.troupe.mrc.namespace.Table;
import io.troupe.mrc.namespace.Tree;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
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
import java.util.stream.Collectors;

/**
 * Group commit for a partition. Changes queue up while a batch is being persisted, and then form
 * the next batch. Each is validated against the records and the preceding changes, one event
 * carries the result, and all are answered when it is committed.
 *
 * <p>The records must not be read while a batch with an unknown outcome may be in flight: at
 * startup, since a previous Volume may have left one, and after a failed persist, since a write
 * that timed out may still commit. {@link #recovered} ends both states.
 *
 * <p>Single-threaded; all I/O goes through the {@link Port}.
 */
final class Batches {
  /** Persists batches. */
  interface Port {
    Room room();

    /** Starts writing a batch; {@link #committed} or {@link #failed} follows. */
    void commit(VolumeEvent event);

    /** The transaction lock records may have changed. */
    void holdsChanged();

    /** The objects of these files may be deleted. */
    void discarded(List<Tree.Garbage> files);
  }

  /** Obtains quota from other partitions. */
  interface Lender {
    /** Requests the missing quota. Replies once, asynchronously, and the change is then retried. */
    void find(Lack lack, Consumer<Lent.Verdict> answer);

    /** Deducts this partition's overdraft, for example after a chown, from the others' quota. */
    void settle(Account account);

    /** Runs an action after {@link QueuedChange#ROOM_PAUSE}, with the elapsed milliseconds. */
    void pause(LongConsumer action);

    /** A file has lost its last name, and frees its quota with its last close. */
    default void orphaned(long inode) {}
  }

  /** The queries and notifications about open files that batches need. */
  interface Openers {
    /** The next batch is being built. */
    void batchBegins();

    boolean mayBeOpen(long inode);

    /** These files are deleted when the batch in flight commits. */
    void goWithBatch(Set<Long> inodes);

    /** A file that may be open has lost its last name. */
    void unlinked(long inode);

    void batchEnded();
  }

  private final PartitionId partition;
  private final VolumeSettings settings;
  private final Records records;
  private final FilePlacement placing;
  private final DirectoryPlacement directories;
  private final Tenure tenure;
  private final Clock clock;
  private final Attempts attempts;
  private final Openers openers;
  private final Grants grants;
  private final Runnable announced;
  private final Lender lender;
  private final Port port;
  private final DiskLag lag;
  private final Damage damage;
  private final Deque<QueuedChange<?>> pending = new ArrayDeque<>();
  private List<QueuedChange<?>> inFlight = List.of();
  private List<Runnable> answers = List.of();

  /** Whether the batch in flight changes transaction locks. */
  private boolean holdsChange;

  private boolean certain;
  private boolean building;
  private Optional<LongConsumer> relinked = Optional.empty();

  /** The same limit as for requests that wait for the lease. */
  private static final int MAX_WAITING = 10_000;

  private record Waiting(Runnable action, Optional<Consumer<String>> refuse, Instant since) {}

  /** The actions that wait for recovery. */
  private List<Waiting> waiting = new ArrayList<>();

  /** Batches written by any Volume of this partition, as far as it is known. */
  private long written;

  /**
   * Creates a batcher that waits for recovery.
   *
   * @param placing chooses the OSDs of a new file
   * @param announced runs when the change feed has new notices
   */
  Batches(
      PartitionId partition,
      VolumeSettings settings,
      Records records,
      FilePlacement placing,
      DirectoryPlacement directories,
      Tenure tenure,
      Clock clock,
      Attempts attempts,
      Openers openers,
      Grants grants,
      Lender lender,
      Runnable announced,
      Port port) {
    this.partition = partition;
    this.settings = settings;
    this.records = records;
    this.placing = placing;
    this.directories = directories;
    this.tenure = tenure;
    this.clock = clock;
    this.attempts = attempts;
    this.openers = openers;
    this.grants = grants;
    this.announced = announced;
    this.lender = lender;
    this.port = port;
    this.lag = new DiskLag(settings.durability());
    this.damage = new Damage(partition);
  }

  /** Takes effect with the next batch. */
  void goBy(MetadataDurability durability) {
    lag.goBy(durability);
  }

  /** Takes effect with the next batch; see {@link NamespaceChange#noteParents}. */
  void noteParents(LongConsumer listener) {
    relinked = Optional.of(listener);
  }

  /** Returns the number of the batch in flight, if any. */
  OptionalLong underWay() {
    return inFlight.isEmpty() ? OptionalLong.empty() : OptionalLong.of(written);
  }

  boolean isIdle() {
    return inFlight.isEmpty() && pending.isEmpty() && waiting.isEmpty();
  }

  // ---- recovery

  /** Whether the records may be read. */
  boolean areCertain() {
    return certain;
  }

  /**
   * Runs an action that reads records, as soon as recovery is complete.
   *
   * @param refuse receives the reason if the action is dropped, for callers that time out and
   *     retry; if empty, the action always runs
   */
  void whenCertain(Runnable action, Optional<Consumer<String>> refuse) {
    if (certain) {
      action.run();
    } else if (refuse.isPresent() && waiting.size() >= MAX_WAITING) {
      refuse.get().accept(standsStill());
    } else {
      waiting.add(new Waiting(action, refuse, clock.instant()));
    }
  }

  private String standsStill() {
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
    certain = true;
    port.holdsChanged();
    if (!inFlight.isEmpty()) {
      if (isWritten) {
        lag.committed();
        answer();
      } else {
        Errno errno = port.room() == Room.NONE ? Errno.ENOSPC : Errno.EIO;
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
    List<Waiting> waited = waiting;
    waiting = new ArrayList<>();
    Instant oldest = clock.instant().minus(Early.KEPT);
    for (Waiting w : waited) {
      if (w.refuse().isPresent() && w.since().isBefore(oldest)) {
        w.refuse().get().accept(standsStill());
      } else {
        w.action().run();
      }
    }
    next();
  }

  /** Handles a failed persist. {@link #recovered} determines whether the batch was written. */
  void failed() {
    certain = false;
  }

  /**
   * Handles a batch that was definitely not written. Retries learn the cause, or succeed if there
   * is space.
   */
  void refused(String why) {
    certain = false; // until a new committer has recovered
    inFlight.forEach(o -> o.fail(Errno.EAGAIN, why));
    ended();
  }

  // ---- batches

  void add(QueuedChange<?> operation) {
    if (attempts.join(operation, clock.instant())) {
      return;
    }
    if (pending.size() >= settings.maxPending()) {
      operation.fail(Errno.EAGAIN, "partition " + partition + " has too many changes waiting");
      return;
    }
    attempts.waits(operation);
    operation.askedAt(clock.instant());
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

  private void build() {
    while (certain && inFlight.isEmpty() && !pending.isEmpty()) {
      if (!tenure.mayChange()) {
        failPending(Errno.EAGAIN, "partition " + partition + " has lost its lease");
        continue; // the failure callbacks may have queued more changes
      }
      Instant now = clock.instant();
      Room room = port.room();
      Overlay overlay = new Overlay(records);
      openers.batchBegins();
      NamespaceChange change =
          new NamespaceChange(
              partition, overlay, FileTime.of(now), placing, directories, openers::mayBeOpen);
      if (relinked.isPresent()) {
        change.noteParents(relinked.get());
      }
      List<QueuedChange<?>> batch = new ArrayList<>();
      boolean spoilt = false;
      List<Runnable> batchAnswers = new ArrayList<>();
      boolean reclaims = true;
      boolean sync = lag.begin(change);
      while (!spoilt
          && batch.size() < settings.maxBatch()
          && overlay.bytes() < tenure.batchBytes()
          && !pending.isEmpty()) {
        QueuedChange<?> operation = pending.remove();
        attempts.waitsNoMore(operation);
        if (operation.isGivenUp(now)) {
          operation.fail(Errno.EAGAIN, standsStill());
          continue;
        }
        Optional<Runnable> answer = Optional.empty();
        try {
          answer =
              operation.apply(change, room, grants, lender, this::guarded, () -> resume(operation));
          if (answer.isEmpty()) {
            attempts.waits(operation);
            beginAnew(batch);
          }
        } catch (StoreException e) {
          beginAnew(batch);
          operation.fail(tenure.handsOver() ? Errno.EAGAIN : Errno.EIO, damage.met(e));
        }
        if (answer.isEmpty()) {
          spoilt = true;
          continue;
        }
        batchAnswers.add(answer.get());
        batch.add(operation);
        reclaims &= room != Room.THERE || operation.reclaims(); // a refusal needs no space
        sync |= operation.syncs();
      }
      if (spoilt) {
        continue;
      }
      if (!grants.claims().isSaved()) {
        saveClaims(change, batchAnswers);
      }
      for (long inode : change.unlinked()) {
        lender.orphaned(inode);
        batchAnswers.add(() -> openers.unlinked(inode));
      }
      List<Tree.Garbage> discarded = change.discarded();
      if (!discarded.isEmpty()) {
        batchAnswers.add(() -> port.discarded(discarded));
      }
      if (overlay.changes(Table.FEED)) {
        batchAnswers.add(announced);
      }
      inFlight = batch;
      holdsChange = overlay.changes(Table.HOLD);
      answers = batchAnswers;
      if (overlay.isEmpty() && !lag.needsCommit(sync)) {
        answer();
        continue;
      }
      openers.goWithBatch(discarded.stream().map(Tree.Garbage::inode).collect(Collectors.toSet()));
      port.commit(lag.event(tenure.logEpoch(), changesOf(overlay), reclaims, sync));
    }
  }

  private void saveClaims(NamespaceChange change, List<Runnable> batchAnswers) {
    guarded(() -> batchAnswers.addFirst(grants.claims().save(change::recordClaims)));
  }

  /** Requeues a change after an exclusive holder has flushed, or a quota request has ended. */
  private void resume(QueuedChange<?> operation) {
    pending.add(operation);
    next();
  }

  /**
   * Discards the batch and requeues its changes, because a blocked or failed change may have
   * modified the overlay.
   */
  private void beginAnew(List<QueuedChange<?>> others) {
    for (QueuedChange<?> operation : others.reversed()) {
      attempts.waits(operation);
      pending.addFirst(operation);
    }
    ended();
  }

  private static List<RecordChange> changesOf(Overlay overlay) {
    List<RecordChange> changes = new ArrayList<>();
    overlay.forEach(
        (table, key, value) -> changes.add(new RecordChange(table.index(), key, value)));
    return changes;
  }

  /** Handles the commit of the batch in flight. */
  void committed() {
    written++;
    lag.committed();
    if (holdsChange) {
      port.holdsChanged();
    }
    answer();
    next();
  }

  /**
   * Runs all replies before any change that they queue, since the next batch must know all opens.
   */
  private void answer() {
    answers.forEach(this::guarded);
    ended();
  }

  private void guarded(Runnable answer) {
    try {
      answer.run();
    } catch (StoreException e) {
      damage.met(e); // the other replies must still run; the unanswered client retries
    }
  }

  private void ended() {
    inFlight = List.of();
    answers = List.of();
    List<Runnable> reads = grants.batchEnded();
    openers.batchEnded();
    reads.forEach(Runnable::run);
  }

  private void failPending(Errno errno, String detail) {
    List<QueuedChange<?>> refused = List.copyOf(pending);
    pending.clear();
    refused.forEach(attempts::waitsNoMore);
    refused.forEach(o -> o.fail(errno, detail));
  }

  /** Fails all requests with EAGAIN, regardless of the outcome of the batch in flight. */
  void giveUp(String why) {
    certain = false; // prevents new batches
    inFlight.forEach(o -> o.fail(Errno.EAGAIN, why));
    while (!pending.isEmpty()) {
      failPending(Errno.EAGAIN, why);
    }
    waiting.forEach(w -> w.refuse().ifPresent(r -> r.accept(why)));
  }
}
