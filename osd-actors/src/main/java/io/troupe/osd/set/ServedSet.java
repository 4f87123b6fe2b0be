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

/**
 * A replica set that this OSD serves as master: its object store and the monitor of its replicas.
 */
final class ServedSet {
  private static final Logger LOG = LoggerFactory.getLogger(ServedSet.class);
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration STEP = Duration.ofSeconds(1);

  /** If this node is elected again after it stepped down, it serves at least this long. */
  private static final Duration STEP_DOWN_INTERVAL = Duration.ofSeconds(10);

  /** How often the entities of files with a pending purge or migration are woken. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(10);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  private static final Duration EPOCH_LIMIT = Duration.ofSeconds(2);

  /** Each verification reads 16 MiB of every replica. */
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(10);

  private static final Duration COUNT_INTERVAL = Duration.ofMinutes(1);

  /** Short, because clients are blocked meanwhile. */
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(3);

  /** The replicated note that identifies the most recent master. */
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

  /** Sends a message to the entity of a file. */
  private final BiConsumer<FileId, ReplicaCommand.Local> entities;

  private final long servedSince = System.nanoTime();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final AtomicLong lookedAt = new AtomicLong(servedSince - LOOK_INTERVAL.toNanos());

  /** When the files were last counted. Used only by the thread that reports to the DIR. */
  private long countedAt = servedSince - COUNT_INTERVAL.toNanos();

  private long steppedDownAt = servedSince - STEP_DOWN_INTERVAL.toNanos();

  private final Thread keeper;
  private long wokenAt = System.nanoTime();

  /** When the leadership lapsed, or 0 while it is valid. Used only by the monitor thread. */
  private long lapsedAt;

  /** Runs when another member takes over, unless this set was closed before. */
  private final Runnable over;

  /**
   * Opens the store, which may wait for other members.
   *
   * @param entities sends a message to the entity of a file
   * @param fails receives failures of the local disk
   * @param over runs when another member has taken over; the set must then be closed
   * @param scrubber watches the store
   * @throws IOException if the store cannot be opened, or another member has become master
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

  /** Returns the {@link System#nanoTime} at which this node began to serve. */
  long servedSince() {
    return servedSince;
  }

  private boolean goesOn() {
    if (tenure.serves()) {
      lapsedAt = 0;
    } else if (lapsedAt == 0) {
      lapsedAt = System.nanoTime();
    } else if (System.nanoTime() - lapsedAt > SetTenure.GONE.toNanos()) {
      tenure.end(); // waiting requests must retry at the new master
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
   * Resumes serving in a new epoch.
   *
   * @return false if another member has served in between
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
   * Verifies all replicas, at a limited rate, after a reader saw a checksum error. The blocks may
   * be damaged, or just freed.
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

  /** Returns the percentage of the blocks that a member has. At 100, other members may leave. */
  int share(NodeId node, MemberId member) {
    return monitor.share(node, member);
  }

  /** Returns the size of one replica, at least 1, or 0 while it is unknown. */
  long bytes() {
    return store.isCounted() ? Math.max(1, store.allocations().bytes()) : 0;
  }

  /**
   * See {@link Group.Files}. Recounts after a minute, or after a millisecond per file if that is
   * longer, to leave the disks to recovery.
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

  /** Runs one monitor step and returns the pause before the next. */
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

  /**
   * Waits briefly for leadership to resume after a membership change, so that the store can close
   * cleanly.
   */
  private void awaitEpoch() throws InterruptedException {
    long end = System.nanoTime() + EPOCH_LIMIT.toNanos();
    while (!tenure.serves() && !tenure.isOver() && System.nanoTime() - end < 0) {
      if (tenure.next().filter(e -> !resume(e)).isPresent()) {
        return;
      }
      Thread.sleep(PAUSE);
    }
  }

  /** Stops the monitor while the set keeps serving. Its current step may take a few seconds. */
  void rest() throws InterruptedException {
    closing.countDown();
    keeper.join(CLOSE_LIMIT);
  }

  /**
   * Closes the set after requests have stopped reaching it. If this node is still master, all
   * acknowledged writes become durable and the next master keeps the incarnation.
   */
  void close() {
    close(Optional.empty());
  }

  /**
   * Closes the set as {@link #close()} does, and waits for the successor to catch up.
   *
   * @param next the next master, which needs all blocks including the latest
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
