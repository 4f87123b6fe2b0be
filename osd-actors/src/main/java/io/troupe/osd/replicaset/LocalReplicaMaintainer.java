package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.Index;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.osd.store.RecoverySourcePeer;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaHealingCheckpoint;
import io.troupe.osd.store.ReplicaRepairContext;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this node's replica of a set, whichever member is master: it heals the replica, frees
 * unreferenced blocks, and reports its progress. One thread calls {@link #heal} and {@link
 * #reclaim}; the rest is thread-safe.
 */
public final class LocalReplicaMaintainer {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplicaMaintainer.class);

  /**
   * Bounds of a member.
   *
   * @param reserveBytes see {@link OsdDiskReserveGuard}
   * @param objectsPerStep see {@link io.troupe.osd.store.ObjectStore.Sizes}
   * @param recentObjects changed objects that are remembered; beyond them the index is scanned
   */
  public record Limits(long reserveBytes, int objectsPerStep, int recentObjects) {}

  /**
   * Names a member.
   *
   * @param membership differs each time that the node joins the set
   */
  public record Id(OsdId set, NodeId node, String membership) {}

  private final Id id;
  private final LocalReplicaDisk local;
  private final ObjectIndexRecordStore indexRecordStore;
  private final Index objects;
  private final RecoverySourceSelector recoverySourceSelector;
  private final RecoveryThrottle pace;
  private final LongSupplier clock;
  private final ReplicaRepairContext stored;
  private final RecentlyChangedObjects recent;
  private final ReplicaHealer healer;
  private final UnreferencedBlockReclaimer reclaimer;
  private final CodedCopyRemover codedCopies;
  private final AtomicReference<@Nullable Leadership> leadership = new AtomicReference<>();
  private boolean hasBacklog;

  /**
   * Creates a member. All later changes of the records must pass {@link #applying}.
   *
   * @param clock in nanoseconds
   */
  public LocalReplicaMaintainer(
      Id id,
      LocalReplicaDisk local,
      ObjectIndexRecordStore applied,
      PeerSegmentClient replicaSetClient,
      Limits limits,
      RecoveryThrottle pace,
      LongSupplier clock)
      throws IOException {
    this.id = id;
    this.local = local;
    this.indexRecordStore = watched(applied, () -> false);
    this.objects = applied.index(ReferencedBlockIndex.OBJECTS);
    this.recoverySourceSelector = new RecoverySourceSelector(replicaSetClient);
    this.pace = pace;
    this.clock = clock;
    this.stored =
        new ReplicaRepairContext(
            id.set(),
            indexRecordStore,
            local,
            new OsdDiskReserveGuard(
                local, limits.reserveBytes(), OsdDiskReserveGuard.Purpose.RECOVERY),
            limits.objectsPerStep(),
            new MemberRole());
    this.recent = new RecentlyChangedObjects(limits.recentObjects());
    this.healer = new ReplicaHealer(local, stored, recent, id.membership());
    this.codedCopies = new CodedCopyRemover(local, stored.index());
    this.reclaimer =
        new UnreferencedBlockReclaimer(
            id.node(),
            local,
            stored,
            (bytes, settled) -> leadership().ifPresent(t -> t.counted(bytes, settled)));
  }

  private final class MemberRole implements ReplicaRepairContext.ReplicaRole {
    @Override
    public long storedBytes() {
      return stored.index().checkpoint().map(ReplicaHealingCheckpoint::bytes).orElse(0L);
    }

    @Override
    public List<RecoverySourcePeer> peers() {
      Set<NodeId> knownToMaster = new HashSet<>();
      stored.index().checkpoint().ifPresent(c -> knownToMaster.addAll(c.rejoinTokens().keySet()));
      knownToMaster.remove(id.node());
      return recoverySourceSelector.list(knownToMaster);
    }

    @Override
    public long completeTo() {
      return healer.progress().completeTo();
    }

    @Override
    public boolean hasCurrentIndex() {
      return leadership().filter(Leadership::serves).isPresent();
    }
  }

  /** Must see each batch of the log before readers do. */
  public void applying(WriteBatch batch) {
    batch.visitPuts(
        objects, (key, value) -> recent.add(new ReferencedBlockIndex.Entry(key, value)));
  }

  /** Heals for one burst, and returns the pause before the next; empty if nothing is left to do. */
  public Optional<Duration> heal() throws IOException {
    long startedAt = now();
    long maxBytes =
        Math.min(
            burstBytes(startedAt), hasBacklog ? Long.MAX_VALUE : RecoveryThrottle.MIN_BURST_BYTES);
    ReplicaHealer.Burst burst = healer.step(maxBytes, startedAt);
    hasBacklog =
        burst.hasMore() && burst.bytes() >= Math.min(maxBytes, RecoveryThrottle.MIN_BURST_BYTES);
    return pauseAfter(burst, startedAt);
  }

  /** Whether the next burst may be large. A small one need not wait for those of other sets. */
  boolean hasBacklog() {
    return hasBacklog;
  }

  Optional<Duration> paced(ReplicaHealer work) throws IOException {
    long startedAt = now();
    return pauseAfter(work.step(burstBytes(startedAt), startedAt), startedAt);
  }

  private long burstBytes(long now) {
    return recoverySourceSelector.isFirstSourceRemote()
        ? pace.remoteBurstBytes(now)
        : pace.burstBytes(now);
  }

  private Optional<Duration> pauseAfter(ReplicaHealer.Burst burst, long startedAt) {
    if (!burst.hasMore() || burst.bytes() == 0) {
      return burst.hasMore() ? Optional.of(Duration.ZERO) : Optional.empty();
    }
    recoverySourceSelector.refresh();
    if (recoverySourceSelector.isAnyBusy()) {
      pace.sourceIsBusy(now());
    }
    return Optional.of(
        recoverySourceSelector.isFirstSourceRemote()
            ? pace.pauseAfterRemote(burst.bytes(), startedAt, now())
            : pace.pauseAfter(burst.bytes(), startedAt, now()));
  }

  /**
   * Deletes the copies of coded segments, and frees unreferenced blocks; see {@link
   * UnreferencedBlockReclaimer#step}.
   */
  public boolean reclaim() throws IOException {
    if (ReplicaSet.codeOf(id.set().set()).isPresent()) {
      codedCopies.step(now());
    }
    return reclaimer.step(now());
  }

  /** Reads the disk, so that a replaced directory is noticed. */
  public ReplicaStatusReport report() throws IOException {
    local.probeAfterReadError();
    ReplicaWatermark state = ReplicaWatermark.of(local, local.incarnation());
    return new ReplicaStatusReport(
        state, true, healer.progressOf(state), health(), pace.isBusy(now()));
  }

  /** Returns a report without disk access, for the master's own monitor. */
  ReplicaStatusReport reportFromMemory() {
    ReplicaWatermark state = new ReplicaWatermark(0, local.incarnation(), 0, 0, true);
    return new ReplicaStatusReport(state, true, healer.progress(), health(), false);
  }

  ReplicaDiskHealthMonitor.State health() {
    return local.health().state(now());
  }

  /**
   * Wraps the records so that damage found by reads is reported.
   *
   * @param mayFailOver whether readers should retry, because another member can serve them
   */
  ObjectIndexRecordStore watched(ObjectIndexRecordStore unwatched, BooleanSupplier mayFailOver) {
    return new CorruptionReportingRecordStore(
        unwatched,
        e -> {
          indexDamaged(e);
          return mayFailOver.getAsBoolean()
              ? new StoreException(
                  StoreException.Kind.OVERLOADED, String.valueOf(e.getMessage()), e)
              : e;
        });
  }

  void indexDamaged(Exception cause) {
    if (local.health().indexDamaged(String.valueOf(cause.getMessage()))) {
      LOG.error(
          "set={} event=index-damaged cause=\"{}\" remedy=\"stop the node and run troupe lsm repair\"",
          id.set().set(),
          cause.getMessage());
    }
  }

  /** This node's time as master. */
  interface Leadership {
    boolean serves();

    /** The member has counted the referenced bytes of the set, completely below a location. */
    void counted(long bytes, long settled);
  }

  void beginLeadership(Leadership now) {
    leadership.set(now);
  }

  /** Releases the closed store, unless a new leadership has begun. */
  void endLeadership(Leadership ended) {
    leadership.compareAndSet(ended, null);
  }

  private Optional<Leadership> leadership() {
    return Optional.ofNullable(leadership.get());
  }

  public ReplicaRepairContext stored() {
    return stored;
  }

  public LocalReplicaDisk local() {
    return local;
  }

  Id id() {
    return id;
  }

  ObjectIndexRecordStore records() {
    return indexRecordStore;
  }

  long now() {
    return clock.getAsLong();
  }
}
