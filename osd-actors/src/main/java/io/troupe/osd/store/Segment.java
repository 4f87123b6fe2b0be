package io.troupe.osd.store;

import io.troupe.actors.replica.ByteRange;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One file of blocks. Blocks are handed out once, from the front; freed ones are punched out.
 * Thread-safe.
 */
final class Segment implements AutoCloseable {
  private final int id;
  private final BlockFile file;

  /** Blocks that an object holds, durably or not. */
  private final AtomicInteger live = new AtomicInteger();

  private volatile boolean full;

  /** All that the index refers to is in {@link #live}. */
  private volatile boolean counted;

  private volatile @Nullable IOException failure;

  /**
   * A segment.
   *
   * @param isNew nothing refers to it yet
   */
  Segment(int id, BlockFile file, boolean isNew) {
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

  /** Nothing is added to it any more. */
  void seal() {
    full = true;
  }

  /** An older segment has been looked for in the whole index. */
  void counted(int blocks) {
    live.addAndGet(blocks);
    counted = true;
  }

  boolean isDead() {
    return isDeadWithout(0);
  }

  boolean isDeadWithout(long blocks) {
    return full && counted && live.get() == blocks;
  }

  /** A sync of it failed: it takes nothing any more, and no later sync of it succeeds. */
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
  }

  /** Fills the whole buffer; what lies behind the end of the file reads as zeros. */
  void read(int block, MemorySegment into) throws IOException {
    file.read(offsetOf(block), into.asByteBuffer());
  }

  List<BlockFile.Copy> copies() {
    return file.copies();
  }

  /** See {@link BlockFile.Copy#read}. */
  static boolean readCopy(BlockFile.Copy copy, int block, MemorySegment into) throws IOException {
    return copy.read(offsetOf(block), into.asByteBuffer());
  }

  /** See {@link BlockFile#isKnownToHold}. */
  boolean isKnownToHold(int block, long bytes) {
    return file.isKnownToHold(offsetOf(block), bytes);
  }

  /** As {@link #read}, but not from the memory of the system. */
  void readFromDisk(int block, MemorySegment into) throws IOException {
    file.readFromDisk(offsetOf(block), into.asByteBuffer());
  }

  void mend(int block, MemorySegment good) throws IOException {
    file.mend(offsetOf(block), good.asByteBuffer());
  }

  /**
   * Makes everything written before durable. One at a time: the kernel tells of a failed write-out
   * once per open file, and whoever forces beside the one who is told must not take it for success.
   */
  synchronized void force() throws IOException {
    refuseIfFailed();
    try {
      file.force();
    } catch (NoQuorumException e) {
      throw e; // the local disk has the blocks, and the next force sends them again
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  void beginWriteOut(int firstBlock, int blocks) {
    file.beginWriteOut(offsetOf(firstBlock), offsetOf(blocks));
  }

  private void refuseIfFailed() throws IOException {
    IOException first = failure;
    if (first instanceof ServedElsewhereException) { // no fault of the disk: clients ask again
      throw new ServedElsewhereException(name());
    }
    if (first != null) {
      throw new IOException(name() + " failed a sync before");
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
