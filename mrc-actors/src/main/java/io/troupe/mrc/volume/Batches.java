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
 * Changes of a partition on their way to the disk. They collect while a batch is being persisted;
 * then all that have collected are one batch: each is validated against the records and what those
 * before it changed, one event carries the outcome, and all are answered when it is durable.
 *
 * <p>The records count only while it is certain that no batch is on its way to them: not at the
 * begin, when a Volume before this one may have left one, and not after a persist that failed,
 * since what fails by time alone is committed later all the same. {@link #recovered} ends both.
 *
 * <p>One thread, no I/O: that is the {@link Port}'s.
 */
final class Batches {
  /** The way to the disk. */
  interface Port {
    Room room();

    /** Has a batch written; {@link #committed} or {@link #failed} follows. */
    void commit(VolumeEvent event);

    /** What transactions hold may have changed in the records. */
    void holdsChanged();

    /** The objects of these files may go. */
    void discarded(List<Tree.Garbage> files);
  }

  /** Finds room of a quota. */
  interface Lender {
    /** Answers later, once: the change is tried anew then. */
    void find(Lack lack, Consumer<Lent.Verdict> answer);

    /** The partition has taken more than it had, by a chown: the others are to have that less. */
    void settle(Account account);

    /** Runs an action after {@link QueuedChange#ROOM_PAUSE}, with the elapsed milliseconds. */
    void pause(LongConsumer action);

    /** A file has lost its last name, and frees its quota with its last close. */
    default void orphaned(long inode) {}
  }

  /** What batches have to know of open files, and tell. */
  interface Openers {
    /** The next batch is being built. */
    void batchBegins();

    boolean mayBeOpen(long inode);

    /** These files go when the batch under way is durable. */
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

  /** The batch under way changes what transactions hold. */
  private boolean holdsChange;

  private boolean certain;
  private boolean building;
  private Optional<LongConsumer> relinked = Optional.empty();

  /** As many as wait for the lease before. */
  private static final int MAX_WAITING = 10_000;

  private record Waiting(Runnable action, Optional<Consumer<String>> refuse, Instant since) {}

  /** What waits until the records are certain. */
  private List<Waiting> waiting = new ArrayList<>();

  /** Batches written by any Volume of this partition, as far as it is known. */
  private long written;

  /**
   * None yet, and nothing certain.
   *
   * @param placing the OSDs of a new file
   * @param announced is run when there are new notices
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

  /** From the next batch on. */
  void goBy(MetadataDurability durability) {
    lag.goBy(durability);
  }

  /** From the next batch on; see {@link NamespaceChange#noteParents}. */
  void noteParents(LongConsumer listener) {
    relinked = Optional.of(listener);
  }

  /** Names the batch that is on its way to the disk, if any. */
  OptionalLong underWay() {
    return inFlight.isEmpty() ? OptionalLong.empty() : OptionalLong.of(written);
  }

  boolean isIdle() {
    return inFlight.isEmpty() && pending.isEmpty() && waiting.isEmpty();
  }

  // ---- whether the records count

  /** Whether the records count now. */
  boolean areCertain() {
    return certain;
  }

  /**
   * Does something that reads records, as soon as they are certain.
   *
   * @param refuse told why it will not be done, for somebody who does not wait for long and asks
   *     again; what nobody asks again for is always done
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
    return "the disk of partition " + partition + " stands still";
  }

  /**
   * Nothing is on its way to the records any more.
   *
   * @param highest how many batches were ever written: tells whether one that failed is among them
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
        // Who may ask again does: an earlier attempt could still come, and do what has failed.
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

  /**
   * The persist of the batch under way failed. Whether it is written is seen by {@link #recovered}.
   */
  void failed() {
    certain = false;
  }

  /**
   * The batch under way was certainly not written. Whoever asks again is told why, or gets what
   * there was room for.
   */
  void refused(String why) {
    certain = false; // until there is another way to the disk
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

  /** What is asked for meanwhile has its turn in the same loop: two batches would have one base. */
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
        continue; // with what was asked for when these were told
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
        reclaims &= room != Room.THERE || operation.reclaims(); // a refusal takes no room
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

  /** Who held alone what it rests on has handed over, or room was looked for. */
  private void resume(QueuedChange<?> operation) {
    pending.add(operation);
    next();
  }

  /** Another one has changed something before it met a record that is not to be had now. */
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

  /** The batch under way was committed. */
  void committed() {
    written++;
    lag.committed();
    if (holdsChange) {
      port.holdsChanged();
    }
    answer();
    next();
  }

  /** What the answers ask for waits until all are given: the next batch has to know all opens. */
  private void answer() {
    answers.forEach(this::guarded);
    ended();
  }

  private void guarded(Runnable answer) {
    try {
      answer.run();
    } catch (StoreException e) {
      damage.met(e); // the others are waited for, too; who hears nothing asks again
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

  /** Whatever becomes of the batch under way, nobody is told any more. */
  void giveUp(String why) {
    certain = false; // nothing begins any more
    inFlight.forEach(o -> o.fail(Errno.EAGAIN, why));
    while (!pending.isEmpty()) {
      failPending(Errno.EAGAIN, why);
    }
    waiting.forEach(w -> w.refuse().ifPresent(r -> r.accept(why)));
  }
}
