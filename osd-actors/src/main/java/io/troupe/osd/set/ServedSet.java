package io.troupe.osd.set;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.Reference;
import io.troupe.actors.stream.Referral;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.persistence.ReplicaJournal;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.Ranking;
import io.troupe.osd.store.Records;
import io.troupe.osd.store.Scrubber;
import io.troupe.osd.store.StoreFailure;
import io.troupe.sharding.group.Group;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A set that this OSD serves: its store, and who looks after the copies. */
final class ServedSet {
  private static final Logger LOG = LoggerFactory.getLogger(ServedSet.class);
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration STEP = Duration.ofSeconds(1);

  /** If this node is elected again after it stepped down, it serves at least this long. */
  private static final Duration STEP_DOWN_INTERVAL = Duration.ofSeconds(10);

  /** Who is left to be cleared is woken so often. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(10);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private static final Duration EPOCH_LIMIT = Duration.ofSeconds(2);

  /** That reads 16 MiB of each copy. */
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(10);

  private static final Duration COUNT_INTERVAL = Duration.ofMinutes(1);

  /** Clients wait. */
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(3);

  /** Who has begun to serve last, as a note that all members know. */
  private static final String SERVER = "server";

  private final int set;
  private final SetTenure tenure;
  private final SetNotes notes;
  private final byte[] own;
  private final ObjectStore store;
  private final CopiedDisk disk;
  private final Scrubber scrubber;
  private final SetMonitor monitor;
  private final Group group;

  /** Tells the entity of a file. */
  private final BiConsumer<FileId, ReplicaCommand.Local> entities;

  private final long servedSince = System.nanoTime();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final AtomicLong lookedAt = new AtomicLong(servedSince - LOOK_INTERVAL.toNanos());

  /** When its files were counted last. Of who reports to the directory. */
  private long countedAt = servedSince - COUNT_INTERVAL.toNanos();

  private long steppedDownAt = servedSince - STEP_DOWN_INTERVAL.toNanos();

  private final Thread keeper;
  private long wokenAt = System.nanoTime();

  /** Since when this node may not answer; 0: it may. Of the keeper. */
  private long lapsedAt;

  /** Told when another member serves, unless it is closed before. */
  private final Runnable over;

  /**
   * Opens the store; may wait for the others.
   *
   * @param entities tells the entity of a file
   * @param fails is told of failures of this node's disk
   * @param over is told when another one serves: it is to be closed then
   * @param scrubber checks what it has
   * @throws IOException if that cannot be, or another one serves by now
   */
  ServedSet(
      int set,
      Group group,
      Store records,
      ReplicaJournal journal,
      SetMember member,
      Copies copies,
      ObjectStore.Sizes sizes,
      BiConsumer<FileId, ReplicaCommand.Local> entities,
      Consumer<IOException> fails,
      Runnable over,
      Scrubber scrubber)
      throws IOException {
    this.set = set;
    this.group = group;
    this.over = over;
    this.entities = entities;
    this.tenure = new SetTenure("set " + set, group);
    this.own = ByteBuffer.allocate(Long.BYTES).putLong(0, new SecureRandom().nextLong()).array();
    Records all = journal.ofSet(set, new GroupRecords(set, records, group, tenure));
    this.notes = new SetNotes(member.watched(all, () -> false));
    CopiedDisk copied = new CopiedDisk(member, copies, notes, PAUSE, () -> !tenure.isOver(), fails);
    this.disk = copied;
    try {
      notes.write(SERVER, Optional.of(own));
      this.store = ObjectStore.open(OsdId.ofSet(set), copied.watched(all), copied, sizes);
    } catch (StoreException e) {
      throw new IOException("set " + set + " cannot be opened: " + e.getMessage(), e);
    }
    this.monitor = new SetMonitor(copied, store);
    this.scrubber = scrubber;
    scrubber.add(store);
    this.keeper = Thread.ofPlatform().name("osd-set-" + set).daemon().start(this::keep);
  }

  /** By {@link System#nanoTime}. */
  long servedSince() {
    return servedSince;
  }

  private boolean goesOn() {
    if (tenure.serves()) {
      lapsedAt = 0;
    } else if (lapsedAt == 0) {
      lapsedAt = System.nanoTime();
    } else if (System.nanoTime() - lapsedAt > SetTenure.GONE.toNanos()) {
      tenure.end(); // who waits for it is to ask the one that serves now
    }
    return closing.getCount() > 0 && !tenure.isOver();
  }

  /** See {@link Ranking#tellWhen}. */
  void tellRanksWhen(BooleanSupplier allKnow) {
    store.ranking().tellWhen(allKnow);
  }

  /** See {@link ObjectStore#stageSyncsWhen}. */
  void stageSyncsWhen(BooleanSupplier isFormatKnown) {
    store.stageSyncsWhen(isFormatKnown);
  }

  SetTenure tenure() {
    return tenure;
  }

  /**
   * This node is master again.
   *
   * @return false where another one was in between
   */
  boolean resume(Epoch epoch) {
    try {
      if (tenure.isOver() || !Arrays.equals(own, notes.read(SERVER).orElse(new byte[0]))) {
        return false;
      }
    } catch (IOException e) {
      return false;
    }
    tenure.goesOn(epoch);
    return true;
  }

  FileObjects open(FileId file) throws StoreFailure {
    return store.open(file);
  }

  /** See {@link ReplicaEntity.Service#refer}. */
  Optional<Reference> refer(Extract range, Referral reader, ReadSharing sharing) {
    Optional<List<Reference.Run>> places = range.places();
    if (places.isEmpty()) {
      return Optional.empty();
    }
    long below =
        places.get().stream()
            .mapToLong(r -> ((long) r.segment() << 32) + r.firstBlock() + r.checksums().length)
            .max()
            .orElse(0);
    return sharing
        .choose(reader, range.length(), () -> disk.having(below), System.nanoTime())
        .map(c -> new Reference(c.member(), c.load(), range.answer(), places.get()));
  }

  /**
   * A reader found other bytes at a member. They may have been freed meanwhile, or be damaged: all
   * copies are compared, now and then.
   */
  void look(Extract range, Executor blocking) {
    long now = System.nanoTime();
    long last = lookedAt.get();
    if (now - last < LOOK_INTERVAL.toNanos() || !lookedAt.compareAndSet(last, now)) {
      return;
    }
    blocking.execute(
        () -> {
          try {
            var unused = range.owner().check(range.object());
          } catch (StoreFailure e) {
            LOG.debug("set={} event=not-checked cause=\"{}\"", set, e.getMessage());
          }
        });
  }

  /** How much of the blocks a member has, in percent; with all others may go. */
  int share(NodeId node, MemberId member) {
    return monitor.share(node, member);
  }

  /** What each copy takes, at least 1; 0 while that is not known yet. */
  long bytes() {
    return store.isCounted() ? Math.max(1, store.allocations().bytes()) : 0;
  }

  /**
   * See {@link Group.Files}. Counts anew after a minute, and after a millisecond for each file
   * where that is longer: the disks have to heal meanwhile.
   */
  Optional<Long> files(boolean wanted) {
    long now = System.nanoTime();
    long pauseMillis = Math.max(COUNT_INTERVAL.toMillis(), store.files().orElse(0L));
    if (now - countedAt >= TimeUnit.MILLISECONDS.toNanos(pauseMillis)) {
      store.countFiles(wanted);
      countedAt = wanted ? now : countedAt;
    }
    return wanted ? store.files() : Optional.empty();
  }

  boolean isComplete(NodeId member) {
    return monitor.isComplete(member);
  }

  private void keep() {
    Duration pause = Duration.ZERO;
    try {
      while (!closing.await(pause.toMillis(), TimeUnit.MILLISECONDS) && goesOn()) {
        pause = STEP;
        if (tenure.serves()) {
          pause = step();
          wake();
        }
      }
      if (closing.getCount() > 0) {
        over.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void wake() {
    long now = System.nanoTime();
    if (now - wokenAt > WAKE_INTERVAL.toNanos()) {
      wokenAt = now;
      store.toBeCleared().forEach(f -> entities.accept(f, new ReplicaEntity.Wake()));
    }
  }

  /** Returns how long to wait for the next one. */
  private Duration step() {
    try {
      monitor.step();
      if (System.nanoTime() - steppedDownAt >= STEP_DOWN_INTERVAL.toNanos()) {
        monitor.reasonToStepDown().ifPresent(this::stepDown);
      }
      return monitor.healLegacyMembers().orElse(STEP);
    } catch (RuntimeException | OutOfMemoryError e) { // without this thread no member heals
      LOG.error("set={} event=monitor-failed", set, e);
      return STEP;
    }
  }

  private void stepDown(String reason) {
    LOG.warn("set={} event=steps-down cause=\"{}\"", set, reason);
    steppedDownAt = System.nanoTime();
    group.stepDown();
  }

  /** Lets the next master fetch what it missed of the last writes. */
  private void awaitComplete(NodeId next) throws InterruptedException {
    long end = System.nanoTime() + HAND_OVER_LIMIT.toNanos();
    while (!monitor.isComplete(next) && !tenure.isOver() && System.nanoTime() - end < 0) {
      monitor.step();
      var unused = monitor.healLegacyMembers();
      Thread.sleep(PAUSE);
    }
  }

  /** While its members change it is master again in a moment, and can be closed in order. */
  private void awaitEpoch() throws InterruptedException {
    long end = System.nanoTime() + EPOCH_LIMIT.toNanos();
    while (!tenure.serves() && !tenure.isOver() && System.nanoTime() - end < 0) {
      if (tenure.next().filter(e -> !resume(e)).isPresent()) {
        return;
      }
      Thread.sleep(PAUSE);
    }
  }

  /** Nobody looks after the copies any more; it still serves. A step may take some seconds. */
  void rest() throws InterruptedException {
    closing.countDown();
    keeper.join(CLOSE_LIMIT);
  }

  /**
   * Nobody reaches it any more. Where it still serves all that was acknowledged becomes durable,
   * and whoever serves next goes on as if there had been no change.
   */
  void close() {
    close(Optional.empty());
  }

  /**
   * The same.
   *
   * @param next who is to serve: only who has everything can, with what was written last
   */
  void close(Optional<NodeId> next) {
    scrubber.remove(store);
    try {
      rest();
      awaitEpoch();
      if (!tenure.serves()) {
        tenure.end();
      }
      store.stopOpening().forEach(f -> entities.accept(f, new ReplicaEntity.Leave()));
      boolean unbroken = store.close(CLOSE_LIMIT, tenure::end);
      LOG.info("set={} event=closed unbroken={}", set, unbroken);
      if (next.isPresent() && !keeper.isAlive()) {
        awaitComplete(next.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.debug("set={} event=close-failed cause=\"{}\"", set, e.getMessage());
    } finally {
      tenure.end();
      disk.member().served(monitor);
    }
  }
}
