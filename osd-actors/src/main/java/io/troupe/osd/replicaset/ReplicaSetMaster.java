package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.osd.persistence.ObjectIndexPersistenceAdapter;
import io.troupe.osd.replica.ObjectStoreWithLeadership;
import io.troupe.osd.replica.ReplicaEntity;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica set that this OSD serves as master: its object store and the monitor of its replicas.
 */
final class ReplicaSetMaster {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSetMaster.class);
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration STEP = Duration.ofSeconds(1);

  /** A mastership lapses at each membership change. It resumes within this time, if at all. */
  static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(8);

  /** If this node is elected again after it stepped down, it serves at least this long. */
  private static final Duration STEP_DOWN_INTERVAL = Duration.ofSeconds(10);

  /** How often the entities of files with a pending purge or migration are woken. */
  private static final Duration WAKE_INTERVAL = Duration.ofSeconds(10);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration EPOCH_TIMEOUT = Duration.ofSeconds(2);

  /** Each verification reads 16 MiB of every replica. */
  private static final Duration VERIFY_INTERVAL = Duration.ofSeconds(10);

  private static final Duration COUNT_INTERVAL = Duration.ofSeconds(5);

  /** Short, because clients are blocked meanwhile. */
  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(3);

  /** The replicated note that identifies the most recent master. */
  private static final String MASTER_NOTE = "server";

  private final int set;
  private final GroupLeadershipTerm leadership;
  private final ReplicatedStoreSidecarFiles notes;
  private final byte[] masterToken;
  private final ObjectStore store;
  private final ReplicatedDisk disk;
  private final Optional<SetCoder> coder;
  private final BackgroundDataScrubber scrubber;
  private final ReplicaSetHealingCoordinator monitor;
  private final ReplicationGroupHandle group;

  /** Sends a message to the entity of a file. */
  private final BiConsumer<FileId, ReplicaCommand.Local> entities;

  private final long servedSince = System.nanoTime();

  private final AtomicLong verifiedAt = new AtomicLong(servedSince - VERIFY_INTERVAL.toNanos());

  /** When the files were last counted. Used only by the thread that reports to the DIR. */
  private long countedAt = servedSince - COUNT_INTERVAL.toNanos();

  private long steppedDownAt = servedSince - STEP_DOWN_INTERVAL.toNanos();

  private final SharedSetResources shared;
  private final MaintenanceScheduler.Loop monitorLoop;
  private long wokenAt = System.nanoTime();

  /** When the leadership lapsed, or 0 while it is valid. Used only by the monitor. */
  private long lapsedAt;

  /** Runs when another member takes over, unless this set was closed before. */
  private final Runnable onDeposed;

  /**
   * Opens the store, which may wait for other members.
   *
   * @param entities sends a message to the entity of a file
   * @param onDiskFailure receives failures of the local disk
   * @param onDeposed runs when another member has taken over; the set must then be closed
   * @param scrubber watches the store
   * @throws IOException if the store cannot be opened, or another member has become master
   */
  ReplicaSetMaster(
      int set,
      ReplicationGroupHandle group,
      Store records,
      ObjectIndexPersistenceAdapter journal,
      LocalReplicaMaintainer member,
      PeerSegmentClient replicaSetClient,
      ObjectStore.Sizes sizes,
      BiConsumer<FileId, ReplicaCommand.Local> entities,
      Consumer<IOException> onDiskFailure,
      Runnable onDeposed,
      BackgroundDataScrubber scrubber,
      SetCoder.Environment coding)
      throws IOException {
    this.set = set;
    this.group = group;
    this.onDeposed = onDeposed;
    this.shared = coding.shared();
    this.entities = entities;
    this.leadership = GroupLeadershipTerm.inCurrentEpoch(group);
    this.masterToken =
        ByteBuffer.allocate(Long.BYTES).putLong(0, new SecureRandom().nextLong()).array();
    ObjectIndexRecordStore all =
        journal.ofSet(set, new ReplicatedRecordStore(set, records, group, leadership));
    this.notes = new ReplicatedStoreSidecarFiles(member.watched(all, () -> false));
    ReplicatedDisk copied =
        new ReplicatedDisk(
            shared.flowControl,
            member,
            replicaSetClient,
            notes,
            PAUSE,
            () -> !leadership.hasEnded(),
            onDiskFailure);
    this.disk = copied;
    ObjectIndexRecordStore watched = copied.watched(all);
    this.coder =
        ReplicaSet.codeOf(set).map(code -> new SetCoder(set, code, coding, copied, watched));
    try {
      notes.write(MASTER_NOTE, Optional.of(masterToken));
      this.store =
          ObjectStore.open(
              OsdId.ofSet(set),
              watched,
              coder.<SegmentDisk>map(SetCoder::disk).orElse(copied),
              sizes);
    } catch (StoreException e) {
      throw new IOException("replica set " + set + " cannot be opened: " + e.getMessage(), e);
    }
    this.monitor = new ReplicaSetHealingCoordinator(copied, store);
    this.scrubber = scrubber;
    scrubber.add(store);
    coder.ifPresent(c -> c.start(store, sizes.segmentBytes(), leadership));
    this.monitorLoop = shared.scheduler.loop(this::runMonitor, () -> {});
    monitorLoop.wake();
  }

  /** Returns the {@link System#nanoTime} at which this node began to serve. */
  long servedSince() {
    return servedSince;
  }

  private boolean shouldContinue() {
    if (leadership.serves()) {
      lapsedAt = 0;
    } else if (lapsedAt == 0) {
      lapsedAt = System.nanoTime();
    } else if (System.nanoTime() - lapsedAt > RENEWAL_TIMEOUT.toNanos()) {
      leadership.end(); // waiting requests must retry at the new master
    }
    return !leadership.hasEnded();
  }

  /** See {@link ObjectStore#extendVersionsWhen}. */
  void extendVersionsWhen(BooleanSupplier isFormatKnown) {
    store.extendVersionsWhen(isFormatKnown);
  }

  /** See {@link ObjectStore#stageSyncsWhen}. */
  void stageSyncsWhen(BooleanSupplier isFormatKnown) {
    store.stageSyncsWhen(isFormatKnown);
  }

  GroupLeadershipTerm leadership() {
    return leadership;
  }

  /**
   * Resumes serving in a new epoch.
   *
   * @return false if another member has served in between
   */
  boolean resume(MasterEpoch epoch) {
    try {
      if (leadership.hasEnded()
          || !Arrays.equals(masterToken, notes.read(MASTER_NOTE).orElse(new byte[0]))) {
        return false;
      }
    } catch (IOException e) {
      return false;
    }
    leadership.resume(epoch);
    return true;
  }

  ObjectStore store() {
    return store;
  }

  /** See {@link ObjectStoreWithLeadership.ReadRedirector}. */
  Optional<ReadRedirect> redirect(
      ObjectReadPlan range,
      ReadRedirectRequestFields reader,
      ReadLoadBalancer sharing,
      VolumeReplicaSelector selector) {
    Optional<List<ReadRedirect.BlockRun>> runs = range.segmentRuns();
    if (runs.isEmpty()) {
      return Optional.empty();
    }
    return switch (coder.map(c -> c.disk().locate(runs.get())).orElseGet(CodedDisk.InCopies::new)) {
      case CodedDisk.ShardRuns shards -> SetCoder.redirect(shards, range.replyMetadata(), sharing);
      case CodedDisk.Scattered _ -> Optional.empty();
      case CodedDisk.InCopies _ ->
          sharing
              .choose(
                  selector,
                  range.owner().file().volume(),
                  reader,
                  range.length(),
                  () -> disk.membersHolding(endOf(runs.get())),
                  System.nanoTime())
              .map(c -> new ReadRedirect(c.member(), c.load(), range.replyMetadata(), runs.get()));
    };
  }

  /** Returns the location after the last block of the runs. */
  private static long endOf(List<ReadRedirect.BlockRun> runs) {
    return runs.stream()
        .mapToLong(r -> ((long) r.segment() << 32) + r.firstBlock() + r.checksums().length)
        .max()
        .orElse(0);
  }

  /**
   * Verifies all replicas, at a limited rate, after a reader saw a checksum error. The blocks may
   * be damaged, or just freed.
   */
  void verifyReplicas(ObjectReadPlan range, Executor blocking) {
    long now = System.nanoTime();
    long last = verifiedAt.get();
    if (now - last < VERIFY_INTERVAL.toNanos() || !verifiedAt.compareAndSet(last, now)) {
      return;
    }
    blocking.execute(
        () -> {
          try {
            var unused = range.owner().check(range.object());
          } catch (ObjectStoreException e) {
            LOG.debug("set={} event=not-checked cause=\"{}\"", set, e.getMessage());
          }
        });
  }

  /** Returns the percentage of the blocks that a member has. At 100, other members may leave. */
  int recoveredPercent(NodeId node, GroupMemberId member) {
    return monitor.recoveredPercent(node, member);
  }

  /** Returns the size of one replica, at least 1, or 0 while it is unknown. */
  long bytes() {
    return store.isCounted() ? Math.max(1, copiedBytes()) : 0;
  }

  private long copiedBytes() {
    return coder.isPresent()
            && coder.get().request(0) instanceof Result.Ok<CodingStatus>(CodingStatus status)
        ? status.waitingBytes()
        : store.allocations().bytes();
  }

  <T> Result<T> askCoder(Function<SetCoder, Result<T>> request) {
    return coder
        .map(request)
        .orElseGet(
            () -> Result.failed(Errno.EINVAL, "replica set " + set + " has no erasure code"));
  }

  /**
   * See {@link ReplicationGroupHandle.FileCounter}. Recounts after five seconds, or after a
   * millisecond per file if that is longer, to leave the disks to recovery.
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

  /** Probes the member, because it counts as complete for seconds after it has died. */
  boolean canHandOverTo(NodeId member) {
    return monitor.isComplete(member) && monitor.probe(member);
  }

  private Duration runMonitor() {
    if (!shouldContinue() && !monitorLoop.isStopped()) {
      monitorLoop.stop();
      onDeposed.run();
    }
    if (monitorLoop.isStopped() || !leadership.serves()) {
      return STEP;
    }
    store.divideMemoryBy(shared.cacheDivisor());
    Duration pause = step();
    wake();
    return pause;
  }

  private void wake() {
    long now = System.nanoTime();
    if (now - wokenAt > WAKE_INTERVAL.toNanos()) {
      wokenAt = now;
      store.filesWithPendingWork().forEach(f -> entities.accept(f, new ReplicaEntity.Wake()));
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
    } catch (RuntimeException | OutOfMemoryError e) { // without the monitor no member heals
      LOG.error("set={} event=monitor-failed", set, e);
      return STEP;
    }
  }

  private void stepDown(String reason) {
    LOG.warn("set={} event=steps-down cause=\"{}\"", set, reason);
    steppedDownAt = System.nanoTime();
    group.stepDown();
  }

  /**
   * Lets the next master fetch what it missed of the last writes. One in another site counts as
   * complete before it has answered the last syncs, so those are awaited first.
   */
  private void awaitComplete(NodeId next) throws InterruptedException {
    Deadline deadline = Deadline.after(HANDOVER_TIMEOUT);
    while ((disk.completeness().hasSyncsInFlight(next) || !monitor.isComplete(next))
        && !leadership.hasEnded()
        && !deadline.hasExpired()) {
      if (!monitor.probe(next)) {
        return;
      }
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
    Deadline deadline = Deadline.after(EPOCH_TIMEOUT);
    while (!leadership.serves() && !leadership.hasEnded() && !deadline.hasExpired()) {
      Thread.sleep(PAUSE);
    }
  }

  /** Stops the monitor while the set keeps serving. Its current step may take a few seconds. */
  void stopMonitor() throws InterruptedException {
    monitorLoop.stop();
    boolean unused = monitorLoop.awaitEnd(CLOSE_TIMEOUT);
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
    coder.ifPresent(SetCoder::stop);
    // The host no longer resumes this set, and a membership change may interrupt its last commits.
    CompletableFuture<Void> following =
        CompletableFuture.runAsync(
            () -> leadership.followEpochs(this::resume, PAUSE),
            Thread.ofPlatform().name("osd-set-" + set + "-closing").daemon()::start);
    try {
      stopMonitor();
      awaitEpoch();
      if (!leadership.serves()) {
        leadership.end();
      }
      store.stopOpening().forEach(f -> entities.accept(f, new ReplicaEntity.Passivate()));
      boolean isClean = store.close(CLOSE_TIMEOUT, leadership::end);
      LOG.info("set={} event=closed unbroken={}", set, isClean);
      if (next.isPresent() && monitorLoop.awaitEnd(Duration.ZERO)) {
        awaitComplete(next.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.debug("set={} event=close-failed cause=\"{}\"", set, e.getMessage());
    } finally {
      leadership.end();
      disk.member().endLeadership(monitor);
      following.join();
    }
  }
}
