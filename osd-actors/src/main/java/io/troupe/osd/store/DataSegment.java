package io.troupe.osd.store;

import io.troupe.actors.replica.ByteRange;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A segment file. Its blocks are allocated once, in order, and freed by punching holes.
 * Thread-safe.
 */
final class DataSegment implements AutoCloseable {
  /**
   * A sync of this many blocks in large writes, 16 MiB, belongs to a stream. They leave the page
   * cache, where they would displace data that is read, and the next writes reuse their pages.
   */
  static final int MIN_EVICTED_BLOCKS = 4096;

  private static final int MIN_LARGE_WRITE_BLOCKS = 64;

  private final int id;
  private final SegmentFileHandle file;

  /** The number of blocks that objects reference, committed or not. */
  private final AtomicInteger live = new AtomicInteger();

  /** The end of the written blocks. */
  private final AtomicInteger writtenEnd = new AtomicInteger();

  /** The blocks of large writes since the last force. */
  private final AtomicInteger streamedBlocks = new AtomicInteger();

  /** The written end before the last force. Guarded by this. */
  private int forcedEnd;

  private volatile boolean full;

  /** Whether {@link #live} includes all blocks that the index references. */
  private volatile boolean counted;

  private volatile @Nullable IOException failure;

  /**
   * Wraps a segment's file.
   *
   * @param isNew nothing references it yet
   */
  DataSegment(int id, SegmentFileHandle file, boolean isNew) {
    this.id = id;
    this.file = file;
    this.counted = isNew;
  }

  int id() {
    return id;
  }

  String name() {
    return file.name();
  }

  /** Marks the segment as closed to further allocations. */
  void seal() {
    full = true;
  }

  /** Adds the live blocks that the index scan has found for an older segment. */
  void counted(int blocks) {
    live.addAndGet(blocks);
    counted = true;
  }

  /** Sets a count that may miss concurrent frees, and therefore never makes the segment dead. */
  void estimated(int blocks) {
    live.set(blocks);
  }

  boolean isDead() {
    return isDeadWithout(0);
  }

  boolean isDeadWithout(long blocks) {
    return full && counted && live.get() == blocks;
  }

  /** Whether a sync has failed. All later writes and syncs then fail too. */
  boolean hasFailed() {
    return failure != null;
  }

  void added(int blocks) {
    live.addAndGet(blocks);
  }

  void removed(int blocks) {
    live.addAndGet(-blocks);
  }

  int liveBlocks() {
    return live.get();
  }

  void write(int block, MemorySegment data) throws IOException {
    refuseIfFailed();
    file.write(offsetOf(block), data.asByteBuffer());
    int blocks = (int) (data.byteSize() / BlockMap.BLOCK_BYTES);
    writtenEnd.accumulateAndGet(block + blocks, Math::max);
    if (blocks >= MIN_LARGE_WRITE_BLOCKS) {
      streamedBlocks.addAndGet(blocks);
    }
  }

  /** Fills the whole buffer, with zeros beyond the end of the file. */
  void read(int block, MemorySegment into) throws IOException {
    file.read(offsetOf(block), into.asByteBuffer());
  }

  List<SegmentFileHandle.RemoteReplica> copies() {
    return file.copies();
  }

  /** See {@link SegmentFileHandle.RemoteReplica#read}. */
  static boolean readCopy(
      SegmentFileHandle.RemoteReplica remoteReplica, int block, MemorySegment into)
      throws IOException {
    return remoteReplica.read(offsetOf(block), into.asByteBuffer());
  }

  /** See {@link SegmentFileHandle#isKnownToHold}. */
  boolean isKnownToHold(int block, long bytes) {
    return file.isKnownToHold(offsetOf(block), bytes);
  }

  /** As {@link #read}, but bypasses the page cache. */
  void readFromDisk(int block, MemorySegment into) throws IOException {
    file.readFromDisk(offsetOf(block), into.asByteBuffer());
  }

  void repair(int block, MemorySegment good) throws IOException {
    file.repair(offsetOf(block), good.asByteBuffer());
  }

  /**
   * Makes all earlier writes durable. Calls are serialized, because the kernel reports a failed
   * write-out once per open file, and a concurrent force could falsely succeed.
   */
  synchronized void force() throws IOException {
    refuseIfFailed();
    int end = writtenEnd.get();
    boolean isStream = streamedBlocks.getAndSet(0) >= MIN_EVICTED_BLOCKS;
    try {
      file.force();
    } catch (NoQuorumException e) {
      throw e; // the local disk has the blocks, and the next force sends them again
    } catch (IOException e) {
      failure = e;
      throw e;
    }
    if (isStream && end > forcedEnd) {
      file.writeOutAndEvict(offsetOf(forcedEnd), offsetOf(end - forcedEnd));
    }
    forcedEnd = end;
  }

  void beginWriteOut(int firstBlock, int blocks) {
    file.beginWriteOut(offsetOf(firstBlock), offsetOf(blocks));
  }

  private void refuseIfFailed() throws IOException {
    IOException first = failure;
    if (first instanceof NotReplicaSetMasterException) { // not a disk fault, so clients retry
      throw new NotReplicaSetMasterException(name());
    }
    if (first != null) {
      throw new IOException(name() + " cannot be made durable, because an earlier sync failed");
    }
  }

  static ByteRange range(int firstBlock, int blocks) {
    return new ByteRange(offsetOf(firstBlock), offsetOf(blocks));
  }

  void punch(List<ByteRange> ranges) throws IOException {
    file.punch(ranges);
  }

  private static long offsetOf(int block) {
    return (long) block * BlockMap.BLOCK_BYTES;
  }

  long sizeBytes() throws IOException {
    return file.sizeBytes();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
