package io.troupe.lsm.memtable;

import io.troupe.lsm.Index;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One generation of unflushed writes, with a skip list per index. It has one writer at a time and
 * concurrent readers, and is immutable once frozen.
 *
 * <p>The memory is recycled by reference counting. Each view that contains the memtable holds a
 * reference, readers hold a view while they access entries, and no view created after the flush
 * contains it. After the last release, no reader can therefore reach it.
 */
public final class Memtable {

  private static final @Nullable SkipList[] NONE = new SkipList[0];
  private static final @Nullable MemtableRangeTombstones[] NO_RANGES =
      new MemtableRangeTombstones[0];

  private final long firstSegment;
  private final MemtableArena memtableArena;
  private final MemtableArena.BumpAllocator nodes;
  private final MemtableArena.BumpAllocator data;
  private final AtomicInteger references = new AtomicInteger();
  private volatile @Nullable SkipList[] lists = NONE;
  private volatile @Nullable MemtableRangeTombstones[] ranges = NO_RANGES;
  private volatile long rangeBytes;
  private final List<Index> declared = new ArrayList<>();
  private volatile long lastSequence;

  /**
   * Creates an empty memtable.
   *
   * @param firstSegment number of the log segment that holds its first frame, or a lower one
   */
  public Memtable(long firstSegment, SlabPool pool) {
    this.firstSegment = firstSegment;
    this.memtableArena = new MemtableArena(pool);
    this.nodes = memtableArena.new BumpAllocator();
    this.data = memtableArena.new BumpAllocator();
  }

  /** Inserts an operation, copying its key and value. Writer only. */
  public void put(WriteBatchCodec operation, long sequence) {
    int index = operation.index();
    if (operation.kind() == WriteBatchCodec.DELETE_RANGE) {
      deleteRange(operation, sequence);
      return;
    }
    @Nullable SkipList[] known = lists;
    SkipList list = index < known.length ? known[index] : null;
    if (list == null) {
      list = new SkipList(memtableArena, nodes, data);
      known = Arrays.copyOf(known, Math.max(known.length, index + 1));
      known[index] = list;
      lists = known;
    }
    list.put(operation, sequence);
  }

  private void deleteRange(WriteBatchCodec operation, long sequence) {
    int index = operation.index();
    @Nullable MemtableRangeTombstones[] known = ranges;
    MemtableRangeTombstones list = index < known.length ? known[index] : null;
    if (list == null) {
      list = new MemtableRangeTombstones();
      known = Arrays.copyOf(known, Math.max(known.length, index + 1));
      known[index] = list;
      ranges = known;
    }
    long more = list.add(operation.rangeTombstone(sequence));
    long before = rangeBytes;
    rangeBytes = before + more;
  }

  /** Records that all batches up to {@code sequence} have been inserted. Writer only. */
  public void wrote(long sequence) {
    lastSequence = sequence;
  }

  /** Notes that the log declares an index in a frame of this generation. Writer only. */
  public void declare(Index index) {
    declared.add(index);
  }

  /** Returns the indices declared in this generation. Call only after it is frozen. */
  public List<Index> declared() {
    return List.copyOf(declared);
  }

  /** The list of an index; null when nothing was written to it. */
  public @Nullable SkipList list(int index) {
    @Nullable SkipList[] known = lists;
    return index < known.length ? known[index] : null;
  }

  /** Returns an index's range tombstones, or null if it has none. */
  public @Nullable MemtableRangeTombstones ranges(int index) {
    @Nullable MemtableRangeTombstones[] known = ranges;
    return index < known.length ? known[index] : null;
  }

  /** Returns one more than the highest index id with entries or range tombstones. */
  public int indices() {
    return Math.max(lists.length, ranges.length);
  }

  /** Returns the allocated bytes, including unused ones. */
  public long bytes() {
    return memtableArena.bytes() + rangeBytes;
  }

  /** Adds a view's reference. */
  public void retain() {
    references.incrementAndGet();
  }

  /** Drops a view's reference, and recycles the memory after the last one. */
  public void release() {
    if (references.decrementAndGet() == 0) {
      memtableArena.release();
    }
  }

  /** Sequence number of the newest batch, 0 when there is none. */
  public long lastSequence() {
    return lastSequence;
  }

  public boolean isEmpty() {
    return lastSequence == 0;
  }

  public long firstSegment() {
    return firstSegment;
  }
}
