package io.troupe.lsm;

import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.table.SstableDefaultSettings;
import java.util.List;
import java.util.function.Consumer;

/**
 * The disk and memory settings of a store; all sizes are in bytes. {@link #defaults} suits a disk
 * of several GiB, {@link #small} one of 64 MiB.
 *
 * @param walSegmentBytes size of a write-ahead log segment, at least 64 KiB; 1 MiB is small
 * @param memtableBytes size at which a memtable is flushed
 * @param commitQueueBytes queue size above which commits fail with OVERLOADED
 * @param blockCacheBytes capacity of the block cache
 * @param maxOpenTables maximum number of table files kept open
 * @param tableBytes size at which a compaction starts the next table file
 * @param reserveBytes free disk space below which batches that add data are rejected
 * @param epoch written into every log frame to identify the writer
 * @param compactionThreads maximum number of concurrent compactions or subcompactions
 * @param blockBytes uncompressed size of a table block, the unit of reads, checksums and caching; a
 *     single entry may be larger
 * @param compression compression per level, level 0 first; the last element also applies to all
 *     deeper levels
 * @param syncIntervalNanos delay after which {@link Durability#INTERVAL} commits are synced
 * @param walRetainBytes amount of log retained for {@link Store#tail} beyond what recovery needs;
 *     deleted if the disk is nearly full
 * @param memoryBytes native memory budget for memtables and read-ahead buffers, excluding the block
 *     cache; writes stall while it is exceeded. 0 means half of the JVM's limit ({@code
 *     -XX:MaxDirectMemorySize}, by default the heap size)
 */
public record StoreOptions(
    int walSegmentBytes,
    long memtableBytes,
    long commitQueueBytes,
    long blockCacheBytes,
    int maxOpenTables,
    long tableBytes,
    long reserveBytes,
    int epoch,
    int compactionThreads,
    int blockBytes,
    List<Compression> compression,
    long syncIntervalNanos,
    long walRetainBytes,
    long memoryBytes) {

  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int MIB = 1 << 20;
  private static final int MIN_BLOCK_BYTES = 256;
  private static final int MAX_BLOCK_BYTES = 1 << 20;

  /**
   * Memtable-sized shares of the budget: the frozen memtables, the active one, a spare, and one for
   * cursors.
   */
  private static final int MEMTABLES = CommitPipeline.MAX_FROZEN + 3;

  private static final int MIN_SEGMENT_BYTES =
      64 << 10; // below it most of the log would be segment headers

  public StoreOptions {
    if (walSegmentBytes < MIN_SEGMENT_BYTES) {
      throw new IllegalArgumentException(
          "walSegmentBytes is " + walSegmentBytes + ", must be at least " + MIN_SEGMENT_BYTES);
    }
    if (memtableBytes < 1
        || commitQueueBytes < 1
        || blockCacheBytes < 0
        || tableBytes < 1
        || reserveBytes < 0
        || syncIntervalNanos < 1
        || walRetainBytes < 0
        || memoryBytes < 0) {
      throw new IllegalArgumentException(
          "the sizes and intervals in the store options must be positive");
    }
    if (compactionThreads < 1) {
      throw new IllegalArgumentException(
          "compactionThreads is " + compactionThreads + ", must be at least 1");
    }
    if (maxOpenTables < 1) {
      throw new IllegalArgumentException(
          "maxOpenTables is " + maxOpenTables + ", must be at least 1");
    }
    if (blockBytes < MIN_BLOCK_BYTES || blockBytes > MAX_BLOCK_BYTES) {
      throw new IllegalArgumentException(
          "blockBytes is "
              + blockBytes
              + ", must be from "
              + MIN_BLOCK_BYTES
              + " to "
              + MAX_BLOCK_BYTES);
    }
    if (compression.isEmpty()) {
      throw new IllegalArgumentException("compression must not be empty");
    }
    compression = List.copyOf(compression);
  }

  /** Creates options that use half of the JVM's native memory. */
  public StoreOptions(
      int walSegmentBytes,
      long memtableBytes,
      long commitQueueBytes,
      long blockCacheBytes,
      int maxOpenTables,
      long tableBytes,
      long reserveBytes,
      int epoch,
      int compactionThreads,
      int blockBytes,
      List<Compression> compression,
      long syncIntervalNanos,
      long walRetainBytes) {
    this(
        walSegmentBytes,
        memtableBytes,
        commitQueueBytes,
        blockCacheBytes,
        maxOpenTables,
        tableBytes,
        reserveBytes,
        epoch,
        compactionThreads,
        blockBytes,
        compression,
        syncIntervalNanos,
        walRetainBytes,
        0);
  }

  /** Creates options with 4 KiB blocks, LZ4 on all levels and a sync interval of one second. */
  public StoreOptions(
      int walSegmentBytes,
      long memtableBytes,
      long commitQueueBytes,
      long blockCacheBytes,
      int maxOpenTables,
      long tableBytes,
      long reserveBytes,
      int epoch,
      int compactionThreads) {
    this(
        walSegmentBytes,
        memtableBytes,
        commitQueueBytes,
        blockCacheBytes,
        maxOpenTables,
        tableBytes,
        reserveBytes,
        epoch,
        compactionThreads,
        SstableDefaultSettings.BLOCK_BYTES,
        List.of(SstableDefaultSettings.COMPRESSION),
        SECOND_NANOS,
        0);
  }

  /** The compression of the tables of a level. */
  public Compression compression(int level) {
    return compression.get(Math.min(level, compression.size() - 1));
  }

  /** Creates options with epoch 0 and one compaction thread per two processors. */
  public StoreOptions(
      int walSegmentBytes,
      long memtableBytes,
      long commitQueueBytes,
      long blockCacheBytes,
      int maxOpenTables,
      long tableBytes,
      long reserveBytes) {
    this(
        walSegmentBytes,
        memtableBytes,
        commitQueueBytes,
        blockCacheBytes,
        maxOpenTables,
        tableBytes,
        reserveBytes,
        0,
        Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
  }

  /** Returns a copy with the given log segment size. */
  public StoreOptions withWalSegmentBytes(int bytes) {
    return edited(builder -> builder.walSegmentBytes = bytes);
  }

  /** Returns a copy with the given memtable size. */
  public StoreOptions withMemtableBytes(long bytes) {
    return edited(builder -> builder.memtableBytes = bytes);
  }

  /** Returns a copy with the given commit queue capacity. */
  public StoreOptions withCommitQueueBytes(long bytes) {
    return edited(builder -> builder.commitQueueBytes = bytes);
  }

  /** Returns a copy with the given block cache capacity. */
  public StoreOptions withBlockCacheBytes(long bytes) {
    return edited(builder -> builder.blockCacheBytes = bytes);
  }

  /** Returns a copy with the given limit on open table files. */
  public StoreOptions withMaxOpenTables(int count) {
    return edited(builder -> builder.maxOpenTables = count);
  }

  /** Returns a copy with the given target table size. */
  public StoreOptions withTableBytes(long bytes) {
    return edited(builder -> builder.tableBytes = bytes);
  }

  /** Returns a copy with the given low-water mark for free disk space. */
  public StoreOptions withReserveBytes(long bytes) {
    return edited(builder -> builder.reserveBytes = bytes);
  }

  /** Returns a copy with the given epoch. */
  public StoreOptions withEpoch(int number) {
    return edited(builder -> builder.epoch = number);
  }

  /** Returns a copy with the given number of compaction threads. */
  public StoreOptions withCompactionThreads(int count) {
    return edited(builder -> builder.compactionThreads = count);
  }

  /** Returns a copy with the given block size. */
  public StoreOptions withBlockBytes(int bytes) {
    return edited(builder -> builder.blockBytes = bytes);
  }

  /** Returns a copy with the given compression per level, level 0 first. */
  public StoreOptions withCompression(Compression... levels) {
    return edited(builder -> builder.compression = List.of(levels));
  }

  /** Returns a copy with the given sync interval. */
  public StoreOptions withSyncIntervalNanos(long nanos) {
    return edited(builder -> builder.syncIntervalNanos = nanos);
  }

  /** Returns a copy with the given log retention. */
  public StoreOptions withWalRetainBytes(long bytes) {
    return edited(builder -> builder.walRetainBytes = bytes);
  }

  /** Returns a copy with the given native memory budget. */
  public StoreOptions withMemoryBytes(long bytes) {
    return edited(builder -> builder.memoryBytes = bytes);
  }

  /** Returns options for disks of several GiB or more. */
  public static StoreOptions defaults() {
    return new StoreOptions(
        64 * MIB,
        64L * MIB,
        64L * MIB,
        64L * MIB,
        SstableDefaultSettings.MAX_OPEN_TABLES,
        SstableDefaultSettings.TABLE_BYTES,
        128L * MIB);
  }

  /** Returns options for disks as small as 64 MiB. */
  public static StoreOptions small() {
    return new StoreOptions(MIB, 2L * MIB, 16L * MIB, 8L * MIB, 64, 2L * MIB, 8L * MIB);
  }

  /** Returns the effective memory budget for memtables and cursors. */
  long memoryLimit() {
    return memoryBytes > 0 ? memoryBytes : NativeMemoryAllocator.limit() / 2;
  }

  /**
   * Reduces the memtable size, if necessary, so that the maximum number of memtables fits the
   * budget.
   */
  StoreOptions fittedTo(long memory) {
    long largest = Math.max(1, memory / MEMTABLES);
    return memtableBytes <= largest ? this : withMemtableBytes(largest);
  }

  /** A mutable copy for the {@code with} methods. */
  private static final class Builder {
    int walSegmentBytes;
    long memtableBytes;
    long commitQueueBytes;
    long blockCacheBytes;
    int maxOpenTables;
    long tableBytes;
    long reserveBytes;
    int epoch;
    int compactionThreads;
    int blockBytes;
    List<Compression> compression;
    long syncIntervalNanos;
    long walRetainBytes;
    long memoryBytes;

    Builder(StoreOptions from) {
      this.walSegmentBytes = from.walSegmentBytes;
      this.memtableBytes = from.memtableBytes;
      this.commitQueueBytes = from.commitQueueBytes;
      this.blockCacheBytes = from.blockCacheBytes;
      this.maxOpenTables = from.maxOpenTables;
      this.tableBytes = from.tableBytes;
      this.reserveBytes = from.reserveBytes;
      this.epoch = from.epoch;
      this.compactionThreads = from.compactionThreads;
      this.blockBytes = from.blockBytes;
      this.compression = from.compression;
      this.syncIntervalNanos = from.syncIntervalNanos;
      this.walRetainBytes = from.walRetainBytes;
      this.memoryBytes = from.memoryBytes;
    }
  }

  private StoreOptions edited(Consumer<Builder> change) {
    var builder = new Builder(this);
    change.accept(builder);
    return new StoreOptions(
        builder.walSegmentBytes,
        builder.memtableBytes,
        builder.commitQueueBytes,
        builder.blockCacheBytes,
        builder.maxOpenTables,
        builder.tableBytes,
        builder.reserveBytes,
        builder.epoch,
        builder.compactionThreads,
        builder.blockBytes,
        builder.compression,
        builder.syncIntervalNanos,
        builder.walRetainBytes,
        builder.memoryBytes);
  }
}
