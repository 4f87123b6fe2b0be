package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.table.BlockCache;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.tool.Loss;
import io.troupe.lsm.tool.Losses;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A store opened by {@link Store#openReadOnly}, including the contents of its log. Writes nothing,
 * not even for crash recovery. Thread-safe.
 */
public final class ReadOnlyStore implements Reader, AutoCloseable {

  private static final FlushCompactionTriggers NO_BACKGROUND_WORK =
      new FlushCompactionTriggers() {
        @Override
        public void flush() {}

        @Override
        public void compact() {}

        @Override
        public void prepare() {}
      };

  private final Closeable lock;
  private final LsmEngineContext core;
  private final BlockCache blocks;
  private final StoreReadPath storeReadPath;
  private final List<Index> indices;

  private ReadOnlyStore(
      Closeable lock, LsmEngineContext core, BlockCache blocks, LsmIndexRegistry indexRegistry) {
    this.lock = lock;
    this.blocks = blocks;
    this.core = core;
    this.storeReadPath = new StoreReadPath(core, indexRegistry);
    this.indices = indexRegistry.all();
  }

  static ReadOnlyStore open(Disk disk, StoreOptions options) throws IOException {
    var memory = new LsmNativeMemoryBudget(options.memoryLimit());
    Closeable lock = disk.lock();
    boolean done = false;
    try {
      var recovery = new LsmStoreRecovery(disk, options, memory);
      LsmStoreRecovery.LoadedState loaded = recovery.load();
      if (loaded.version().isEmpty()) {
        throw new IOException("there is no store in the directory");
      }
      var readViewRegistry =
          new ReadViewRegistry(
              new Memtable(Long.MAX_VALUE, recovery.slabs()),
              loaded.memtables(),
              loaded.version().get(),
              () -> {});
      var blocks = new BlockCache(options.blockCacheBytes());
      var tables = new OpenSstableCache(disk, blocks, options.maxOpenTables(), memory);
      var core =
          new LsmEngineContext(
              disk,
              options,
              NO_BACKGROUND_WORK,
              System::nanoTime,
              new LsmDiskReserveGuard(disk, options.reserveBytes(), System::nanoTime),
              readViewRegistry,
              tables,
              Losses.load(disk),
              memory,
              loaded.lastSequence());
      done = true;
      return new ReadOnlyStore(lock, core, blocks, recovery.indices());
    } finally {
      if (!done) {
        lock.close();
      }
    }
  }

  /** All indices, by id. */
  public List<Index> indices() {
    return indices;
  }

  /** The index of that name, if there is one. */
  public Optional<Index> index(String name) {
    return indices.stream().filter(index -> index.name().equals(name)).findFirst();
  }

  /** See {@link Store#losses}. */
  public List<Loss> losses(String prefix) {
    return core.losses().of(prefix);
  }

  /** Returns the sequence number of the newest commit. */
  public long lastSequence() {
    return core.visibleSequence();
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return storeReadPath.get(index, key, -1);
  }

  @Override
  public <T> @Nullable T read(Index index, byte[] key, ValueReader<T> reader) {
    return storeReadPath.read(index, key, -1, reader);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return storeReadPath.getVersioned(index, key, -1);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return storeReadPath.cursor(index, range, -1, false);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return storeReadPath.cursor(index, range, -1, true);
  }

  /** Closes the store and releases the directory lock. */
  @Override
  public void close() throws IOException {
    core.close();
    try (lock) {
      core.tables().close();
      core.views().close(blocks::close);
    }
  }
}
