package io.troupe.lsm.table;

import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Cleaner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded off-heap cache of table blocks. Thread-safe; hits are lock-free.
 *
 * <p>Each shard divides its memory chunks into 512-byte units. A block occupies consecutive units
 * and so wastes less than one. Eviction uses CLOCK: a hand sweeps the units in address order and
 * evicts unpinned blocks that have not been read since its last pass (two passes for hot blocks),
 * until enough consecutive units are free. Blocks loaded by a long scan are thus evicted before any
 * that were read again.
 *
 * <p>{@link SstableBlock} explains why a reader never sees reused memory. Buckets are read without
 * a lock and modified under the shard's lock. A reader that races with an insertion or eviction at
 * worst reads the block from the file again.
 *
 * <p>Memory is freed by {@link #close} or when the cache is garbage collected. A reader that is
 * still active then gets an exception; it never accesses freed memory.
 */
public final class BlockCache implements AutoCloseable {

  private static final Cleaner CLEANER = Cleaner.create();

  private static final int UNIT_BYTES = 512;
  private static final int CHUNK_BYTES = 4 << 20;
  // in smaller shards, hot blocks evict each other
  private static final long SHARD_BYTES = 4L << 20;
  private static final int MAX_SHARDS = 16;

  /** Maximum CLOCK sweeps per allocation: enough to evict the hottest unpinned block. */
  private static final int MAX_ROUNDS = 3;

  /** Backoff after a failed allocation, because the JVM takes half a second to report each one. */
  private static final long ALLOCATION_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Arena arena = Arena.ofShared();
  private final Cleaner.Cleanable memory = CLEANER.register(this, arena::close);
  private final Shard[] shards;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  /**
   * Creates a cache.
   *
   * @param maxBytes the off-heap capacity. Heap overhead is extra: about 80 bytes per block, plus
   *     about the size of each index block for its {@link IndexBlockPrefixTrie}
   */
  public BlockCache(long maxBytes) {
    this(maxBytes, HugePageAllocator::allocate);
  }

  interface ChunkAllocator {
    MemorySegment allocate(long bytes, Arena arena);
  }

  BlockCache(long maxBytes, ChunkAllocator chunkAllocator) {
    int count = Math.clamp(Long.highestOneBit(Math.max(1, maxBytes / SHARD_BYTES)), 1, MAX_SHARDS);
    shards = new Shard[count];
    for (int i = 0; i < count; i++) {
      shards[i] = new Shard(maxBytes / count, arena, chunkAllocator);
    }
  }

  /** Returns a pinned block, or null on a miss. */
  @Nullable SstableBlock find(long table, long offset) {
    long hash = hash(table, offset);
    return shard(hash).find(hash, table, offset);
  }

  /**
   * Allocates a pinned block, which is invisible until {@link #publish}. Returns null if it is too
   * large, all blocks are pinned, or native memory is exhausted.
   */
  @Nullable SstableBlock allocate(long table, long offset, int bytes) {
    return shard(hash(table, offset)).allocate(table, offset, bytes);
  }

  /**
   * Makes a filled block visible. Returns it, or a copy that another thread published first,
   * pinned.
   */
  SstableBlock publish(SstableBlock block) {
    long hash = hash(block.table, block.offset);
    return shard(hash).publish(hash, block);
  }

  /** Frees an allocated block that could not be filled. */
  void discard(SstableBlock block) {
    shard(hash(block.table, block.offset)).discard(block);
  }

  /** Evicts the unpinned blocks of a deleted table. */
  void remove(long table) {
    for (Shard shard : shards) {
      shard.removeIf(block -> block.table == table);
    }
  }

  /** Evicts all unpinned blocks. */
  void clear() {
    for (Shard shard : shards) {
      shard.removeIf(block -> true);
    }
  }

  /** Frees all memory immediately. No reads or loads may follow. */
  @Override
  public void close() {
    memory.clean();
  }

  void recordLookup(boolean hit) {
    (hit ? hits : misses).increment();
  }

  /** How many blocks were found in memory. */
  public long hits() {
    return hits.sum();
  }

  /** How many blocks had to be read from files. */
  public long misses() {
    return misses.sum();
  }

  /** Returns the bytes occupied by blocks, including padding. */
  public long bytes() {
    long bytes = 0;
    for (Shard shard : shards) {
      bytes += shard.bytes();
    }
    return bytes;
  }

  private Shard shard(long hash) {
    return shards[(int) (hash >>> 32) & (shards.length - 1)];
  }

  private static long hash(long table, long offset) {
    long z = (table * 0x9e3779b97f4a7c15L) ^ (offset * 0xc2b2ae3d27d4eb4fL);
    z = (z ^ (z >>> 32)) * 0xbf58476d1ce4e5b9L;
    return z ^ (z >>> 29);
  }

  private static final class Shard {
    private final Arena arena;
    private final ChunkAllocator chunkAllocator;
    private final int chunkUnits;
    private final @Nullable MemorySegment[] chunks;
    private final @Nullable SstableBlock[] owners; // by first unit
    private final AtomicReferenceArray<@Nullable SstableBlock> buckets;
    private int clockHand;
    private int used;
    private long backoffUntil = System.nanoTime();

    Shard(long bytes, Arena arena, ChunkAllocator chunkAllocator) {
      this.arena = arena;
      this.chunkAllocator = chunkAllocator;
      int parts = Math.toIntExact(Math.max(1, (bytes + CHUNK_BYTES - 1) / CHUNK_BYTES));
      chunkUnits = (int) (bytes / parts / UNIT_BYTES);
      int count = chunkUnits == 0 ? 0 : parts;
      chunks = new MemorySegment[count];
      owners = new SstableBlock[count * chunkUnits];
      buckets =
          new AtomicReferenceArray<>(Math.max(16, Integer.highestOneBit(owners.length / 4 + 1)));
    }

    @Nullable SstableBlock find(long hash, long table, long offset) {
      for (SstableBlock block = buckets.getAcquire(bucket(hash));
          block != null;
          block = block.next) {
        if (block.offset == offset && block.table == table && block.pin()) {
          return block;
        }
      }
      return null;
    }

    synchronized @Nullable SstableBlock allocate(long table, long offset, int bytes) {
      int units = Math.max(1, (bytes + UNIT_BYTES - 1) / UNIT_BYTES);
      if (2 * units > chunkUnits) {
        return null; // it would evict half a chunk and rarely fit
      }
      int freeRun = 0; // consecutive free units that the hand has just passed
      for (int passed = 0; passed < MAX_ROUNDS * owners.length; ) {
        if (clockHand == owners.length) {
          clockHand = 0;
        }
        if (clockHand % chunkUnits == 0) {
          freeRun = 0;
        }
        SstableBlock owner = owners[clockHand];
        int step = owner == null ? 1 : units(owner);
        if (owner != null && owner.tryEvict()) {
          unlink(owner);
          owner = null;
        }
        freeRun = owner == null ? freeRun + step : 0;
        clockHand += step;
        passed += step;
        if (freeRun >= units) {
          int first = clockHand - freeRun;
          clockHand = first + units; // leave the rest of the run for the next allocation
          MemorySegment chunk = chunk(first / chunkUnits);
          if (chunk == null) {
            return null;
          }
          var block =
              new SstableBlock(chunk, first % chunkUnits * UNIT_BYTES, bytes, table, offset, first);
          owners[first] = block;
          used += units;
          return block;
        }
      }
      return null;
    }

    synchronized SstableBlock publish(long hash, SstableBlock block) {
      SstableBlock present = find(hash, block.table, block.offset);
      if (present != null) {
        free(block);
        return present;
      }
      int bucket = bucket(hash);
      block.next = buckets.getPlain(bucket);
      buckets.setRelease(bucket, block);
      return block;
    }

    synchronized void discard(SstableBlock block) {
      free(block);
    }

    synchronized void removeIf(Predicate<SstableBlock> forgotten) {
      for (int unit = 0; unit < owners.length; unit++) {
        SstableBlock owner = owners[unit];
        if (owner != null && forgotten.test(owner) && owner.drop()) {
          unlink(owner);
        }
      }
    }

    synchronized long bytes() {
      return (long) used * UNIT_BYTES;
    }

    /** Frees an unpublished block. */
    private void free(SstableBlock block) {
      block.release();
      if (!block.drop()) {
        throw new IllegalStateException(
            "a block was pinned before it was added to the block cache");
      }
      owners[block.firstUnit] = null;
      used -= units(block);
    }

    private void unlink(SstableBlock evicted) {
      evicted.clearSlot();
      owners[evicted.firstUnit] = null;
      used -= units(evicted);
      int bucket = bucket(hash(evicted.table, evicted.offset));
      SstableBlock before = buckets.getPlain(bucket);
      if (before == evicted) {
        buckets.setRelease(bucket, evicted.next);
        return;
      }
      while (before != null) {
        SstableBlock next = before.next;
        if (next == evicted) {
          before.next = evicted.next; // the evicted block keeps its link for concurrent readers
          return;
        }
        before = next;
      }
    }

    private int units(SstableBlock block) {
      return Math.max(1, (block.length() + UNIT_BYTES - 1) / UNIT_BYTES);
    }

    private int bucket(long hash) {
      return (int) hash & (buckets.length() - 1);
    }

    private @Nullable MemorySegment chunk(int number) {
      MemorySegment chunk = chunks[number];
      if (chunk == null && backoffUntil - System.nanoTime() <= 0) {
        chunk =
            NativeMemoryAllocator.atOnce(
                () -> chunkAllocator.allocate((long) chunkUnits * UNIT_BYTES, arena));
        chunks[number] = chunk;
        if (chunk == null) {
          backoffUntil = System.nanoTime() + ALLOCATION_BACKOFF_NANOS;
        }
      }
      return chunk;
    }
  }
}
