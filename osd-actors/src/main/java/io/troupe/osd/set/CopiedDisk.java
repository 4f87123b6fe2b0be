package io.troupe.osd.set;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.osd.store.BlockDisk;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.Records;
import io.troupe.osd.store.ServedElsewhereException;
import io.troupe.osd.store.StoredCopy;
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
public final class CopiedDisk implements BlockDisk {
  /** Enough for the writes in flight to two slow members and one healthy member, plus a resend. */
  private static final int BUFFERS = 3 * Lanes.WRITES + Resend.WINDOW;

  /** Outlasts the backoff for an unresponsive member; see {@link StreamCopies}. */
  private static final int PAUSES = 12;

  private static final long REST_NANOS = Duration.ofSeconds(2).toNanos();

  private final BlockDisk own;
  private final Copies copies;
  private final Notes notes;
  private final Buffers buffers = new Buffers(BUFFERS);
  private final Lanes lanes = new Lanes();
  private final SetMember member;
  private final Completeness completeness;
  private final Resend resend;

  /** Consecutive syncs that failed because members did not answer. */
  private final AtomicInteger syncsWithoutQuorum = new AtomicInteger();

  private volatile Optional<SetMonitor> monitor = Optional.empty();

  private final Duration pause;
  private final BooleanSupplier serves;
  private final Consumer<IOException> fails;
  private volatile long waitsFrom = System.nanoTime();

  /**
   * Replicated storage for the small metadata files (notes) that a store keeps next to its
   * segments.
   */
  public interface Notes {
    Optional<byte[]> read(String note) throws IOException;

    /** Durable on return. */
    void write(String note, Optional<byte[]> bytes) throws IOException;
  }

  /**
   * Creates the master's disk.
   *
   * @param member holds the local replica
   * @param copies reaches the other replicas
   * @param pause delay between attempts to reach a quorum
   * @param serves whether this node is still master; waits for a quorum end when it is not
   * @param fails receives each failure of the local disk, so that another member can take over
   */
  public CopiedDisk(
      SetMember member,
      Copies copies,
      Notes notes,
      Duration pause,
      BooleanSupplier serves,
      Consumer<IOException> fails) {
    this.member = member;
    this.own = member.local();
    this.completeness = new Completeness(member.id().node());
    this.resend = new Resend(copies, buffers);
    this.copies = copies;
    this.notes = notes;
    this.pause = pause;
    this.serves = serves;
    this.fails = fails;
  }

  Duration pause() {
    return pause;
  }

  /** Whether the segment still exists locally. A segment without live blocks is deleted. */
  boolean hasOwn(int segment) throws IOException {
    return own.has(segment);
  }

  /**
   * Syncs the local segment if it still exists. A failure is final, because a retry would succeed
   * even if the data was lost.
   */
  void forceOwn(int segment) throws IOException {
    try (BlockFile file = own.open(segment)) {
      file.force();
    } catch (IOException e) {
      if (hasOwn(segment)) {
        failed(e);
        throw e;
      }
    }
  }

  /** Waits for all members that stay in the set. After a timeout it skips the wait for a while. */
  void awaitAll(Vote vote) {
    if (System.nanoTime() - waitsFrom >= 0 && !vote.awaitAll(pause.multipliedBy(PAUSES))) {
      waitsFrom = System.nanoTime() + REST_NANOS;
    }
  }

  private CopiedFile copied(int id, BlockFile file) {
    return new CopiedFile(id, file, this);
  }

  Copies copies() {
    return copies;
  }

  Buffers buffers() {
    return buffers;
  }

  Lanes lanes() {
    return lanes;
  }

  /**
   * Reports a failure of the local disk, unless the files were just closed by a change of master.
   *
   * @return the exception for the caller, which makes it retry at the next master
   */
  IOException failed(IOException why) {
    if (serves.getAsBoolean()) {
      fails.accept(why);
    }
    return new ServedElsewhereException(own.name(), why);
  }

  Completeness completeness() {
    return completeness;
  }

  SetMember member() {
    return member;
  }

  Resend resend() {
    return resend;
  }

  AtomicInteger syncsWithoutQuorum() {
    return syncsWithoutQuorum;
  }

  boolean serves() {
    return serves.getAsBoolean();
  }

  void monitoredBy(SetMonitor by) {
    monitor = Optional.of(by);
  }

  /** Wraps the master's records, so that clients retry a damaged one while a member may have it. */
  public Records watched(Records records) {
    return member.watched(records, () -> copies.members().stream().anyMatch(this::mayHaveIndex));
  }

  private boolean mayHaveIndex(Copies.Member other) {
    return !other.isGone()
        && completeness
            .report(other.node())
            .filter(report -> report.health() == StorageHealth.State.INDEX_DAMAGED)
            .isEmpty();
  }

  @Override
  public Optional<StoredCopy> memberCopy() {
    return Optional.of(member.stored());
  }

  @Override
  public CheckedCopy checkCopies(FileId file, long from, long below, int objects, int lost) {
    return monitor
        .map(m -> m.check(file, from, below, objects, lost))
        .orElse(new CheckedCopy(0, objects));
  }

  @Override
  public boolean hasAll() {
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
  public List<NodeId> having(long below) {
    return copies.members().stream()
        .filter(m -> m.isThere() && holds(m.node(), below))
        .map(Copies.Member::node)
        .toList();
  }

  void requireServing() throws IOException {
    if (!serves.getAsBoolean()) {
      throw new ServedElsewhereException(own.name());
    }
  }

  @Override
  public String name() {
    return own.name();
  }

  @Override
  public boolean hasCopies() {
    return true;
  }

  /** Blocks are written only once, so a member has either the right block or none. */
  @Override
  public boolean overwrites() {
    return false;
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return notes.read(note);
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    notes.write(note, Optional.of(bytes));
  }

  @Override
  public void removeNote(String note) throws IOException {
    if (notes.read(note).isPresent()) {
      notes.write(note, Optional.empty());
    }
  }

  @Override
  public List<Integer> list() throws IOException {
    return own.list();
  }

  @Override
  public BlockFile create(int id) throws IOException {
    requireServing();
    return copied(id, own.create(id));
  }

  @Override
  public BlockFile open(int id) throws IOException {
    return copied(id, own.openOrCreate(id)); // the reclaimer may just have deleted a dead one
  }

  /** Opens the segment, and creates it locally if only other members have it. */
  @Override
  public Optional<BlockFile> find(int id) throws IOException {
    requireServing();
    return Optional.of(copied(id, own.openOrCreate(id)));
  }

  @Override
  public void delete(int id) throws IOException {
    requireServing();
    own.delete(id);
    copies.members().forEach(m -> copies.delete(m.node(), id));
  }

  @Override
  public long freeBytes() throws IOException {
    return Math.min(own.freeBytes(), copies.freeBytes());
  }

  @Override
  public long totalBytes() throws IOException {
    return own.totalBytes();
  }
}
