package io.troupe.osd.replicaset;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The master's view of a set's segments. Each write goes to the local disk and to the other
 * members, and is durable once a majority has synced it. Thread-safe.
 */
public final class ReplicatedDisk implements SegmentDisk {
  /** Outlasts the backoff for an unresponsive member; see {@link StreamPeerSegmentClient}. */
  private static final int MAX_PAUSES = 12;

  private static final long BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();

  private final SegmentDisk local;
  private final PeerSegmentClient replicaSetClient;
  private final NoteStore noteStore;
  private final ReplicationFlowControl flowControl;
  private final LocalReplicaMaintainer member;
  private final ReplicaCompletenessTracker completeness;
  private final UnsyncedBlockResender resender;

  /** Consecutive syncs that failed because members did not answer. */
  private final AtomicInteger syncsWithoutQuorum = new AtomicInteger();

  private volatile Optional<ReplicaSetHealingCoordinator> monitor = Optional.empty();

  private final Duration pause;
  private final BooleanSupplier serves;
  private final Consumer<IOException> onDiskFailure;
  private volatile long backoffUntilNanos = System.nanoTime();

  /**
   * Replicated storage for the small metadata files (notes) that a store keeps next to its
   * segments.
   */
  public interface NoteStore {
    Optional<byte[]> read(String note) throws IOException;

    /** Durable on return. */
    void write(String note, Optional<byte[]> bytes) throws IOException;
  }

  /**
   * Creates the master's disk.
   *
   * @param flowControl shared by all sets of the OSD
   * @param member holds the local replica
   * @param replicaSetClient reaches the other replicas
   * @param pause delay between attempts to reach a quorum
   * @param serves whether this node is still master; waits for a quorum end when it is not
   * @param onDiskFailure receives each failure of the local disk, so that another member can take
   *     over
   */
  public ReplicatedDisk(
      ReplicationFlowControl flowControl,
      LocalReplicaMaintainer member,
      PeerSegmentClient replicaSetClient,
      NoteStore noteStore,
      Duration pause,
      BooleanSupplier serves,
      Consumer<IOException> onDiskFailure) {
    this.flowControl = flowControl;
    this.member = member;
    this.local = member.local();
    this.completeness = new ReplicaCompletenessTracker(member.id().node());
    this.resender = new UnsyncedBlockResender(replicaSetClient, flowControl.buffers());
    this.replicaSetClient = replicaSetClient;
    this.noteStore = noteStore;
    this.pause = pause;
    this.serves = serves;
    this.onDiskFailure = onDiskFailure;
  }

  Duration pause() {
    return pause;
  }

  /** Whether the segment still exists locally. A segment without live blocks is deleted. */
  boolean hasLocalSegment(int segment) throws IOException {
    return local.has(segment);
  }

  /**
   * Syncs the local segment if it still exists. A failure is final, because a retry would succeed
   * even if the data was lost.
   */
  void forceLocal(int segment) throws IOException {
    try (SegmentFileHandle file = local.open(segment)) {
      file.force();
    } catch (IOException e) {
      if (hasLocalSegment(segment)) {
        failed(e);
        throw e;
      }
    }
  }

  /**
   * Waits for all members that stay in the set. After a timeout it skips the wait for a while.
   * Members in other sites are awaited only once no member is behind, so that a long backfill does
   * not slow the writers.
   */
  void awaitAll(SyncQuorumTracker syncQuorumTracker) {
    boolean isBackfilled = syncQuorumTracker.staying().stream().noneMatch(completeness::isBehind);
    if (System.nanoTime() - backoffUntilNanos >= 0
        && !syncQuorumTracker.awaitAll(pause.multipliedBy(MAX_PAUSES), isBackfilled)) {
      backoffUntilNanos = System.nanoTime() + BACKOFF_NANOS;
    }
  }

  private ReplicatedSegmentFile replicated(int id, SegmentFileHandle file) {
    return new ReplicatedSegmentFile(id, file, this);
  }

  PeerSegmentClient replicaSetClient() {
    return replicaSetClient;
  }

  ReplicationBufferPool buffers() {
    return flowControl.buffers();
  }

  ReplicationFlowControl flowControl() {
    return flowControl;
  }

  /**
   * Reports a failure of the local disk, unless the files were just closed by a change of master.
   *
   * @return the exception for the caller, which makes it retry at the next master
   */
  IOException failed(IOException why) {
    if (serves.getAsBoolean()) {
      onDiskFailure.accept(why);
    }
    return new NotReplicaSetMasterException(local.name(), why);
  }

  ReplicaCompletenessTracker completeness() {
    return completeness;
  }

  LocalReplicaMaintainer member() {
    return member;
  }

  UnsyncedBlockResender resender() {
    return resender;
  }

  AtomicInteger syncsWithoutQuorum() {
    return syncsWithoutQuorum;
  }

  boolean serves() {
    return serves.getAsBoolean();
  }

  void monitoredBy(ReplicaSetHealingCoordinator by) {
    monitor = Optional.of(by);
  }

  /** Wraps the master's records, so that clients retry a damaged one while a member may have it. */
  public ObjectIndexRecordStore watched(ObjectIndexRecordStore indexRecordStore) {
    return member.watched(
        indexRecordStore, () -> replicaSetClient.members().stream().anyMatch(this::mayHaveIndex));
  }

  private boolean mayHaveIndex(PeerSegmentClient.Member other) {
    return !other.isLost()
        && completeness
            .report(other.node())
            .filter(report -> report.health() == ReplicaDiskHealthMonitor.State.INDEX_DAMAGED)
            .isEmpty();
  }

  @Override
  public Optional<ReplicaRepairContext> memberCopy() {
    return Optional.of(member.stored());
  }

  @Override
  public ReplicaScrubResult checkCopies(FileId file, long from, long below, int objects, int lost) {
    return monitor
        .map(m -> m.check(file, from, below, objects, lost))
        .orElse(new ReplicaScrubResult(0, objects));
  }

  @Override
  public boolean isComplete() {
    return monitor.isPresent() && !completeness.isBehind(member.id().node());
  }

  /** Whether a member should hold all referenced blocks below a location. */
  boolean holds(NodeId node, long below) {
    return completeness.has(node, below);
  }

  /** As {@link #holds}, for this node's own copy. */
  boolean hasLocally(long below) {
    return holds(member.id().node(), below);
  }

  /** Returns the reachable members that should hold all referenced blocks below a location. */
  public List<NodeId> membersHolding(long below) {
    return replicaSetClient.members().stream()
        .filter(m -> m.isReachable() && holds(m.node(), below))
        .map(PeerSegmentClient.Member::node)
        .toList();
  }

  void requireServing() throws IOException {
    if (!serves.getAsBoolean()) {
      throw new NotReplicaSetMasterException(local.name());
    }
  }

  @Override
  public String name() {
    return local.name();
  }

  @Override
  public boolean isReplicated() {
    return true;
  }

  /** Blocks are written only once, so a member has either the right block or none. */
  @Override
  public boolean allowsOverwrite() {
    return false;
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return noteStore.read(note);
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    noteStore.write(note, Optional.of(bytes));
  }

  @Override
  public void removeNote(String note) throws IOException {
    if (noteStore.read(note).isPresent()) {
      noteStore.write(note, Optional.empty());
    }
  }

  @Override
  public List<Integer> list() throws IOException {
    return local.list();
  }

  @Override
  public SegmentFileHandle create(int id) throws IOException {
    requireServing();
    return replicated(id, local.create(id));
  }

  @Override
  public SegmentFileHandle open(int id) throws IOException {
    try {
      return replicated(id, openLocal(id));
    } catch (NoSpaceException e) {
      throw e;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Reads come here, so an existing file does not wait for the syncs of directory changes. */
  private SegmentFileHandle openLocal(int id) throws IOException {
    try {
      return local.open(id);
    } catch (IOException e) {
      return local.openOrCreate(id); // the reclaimer may just have deleted a dead one
    }
  }

  /** Opens the segment, and creates it locally if only other members have it. */
  @Override
  public Optional<SegmentFileHandle> find(int id) throws IOException {
    requireServing();
    return Optional.of(replicated(id, local.openOrCreate(id)));
  }

  @Override
  public void delete(int id) throws IOException {
    requireServing();
    local.delete(id);
    replicaSetClient.members().forEach(m -> replicaSetClient.delete(m.node(), id));
  }

  @Override
  public long freeBytes() throws IOException {
    return local.freeBytes();
  }

  @Override
  public long peerFreeBytes() {
    return replicaSetClient.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return local.totalBytes();
  }
}
