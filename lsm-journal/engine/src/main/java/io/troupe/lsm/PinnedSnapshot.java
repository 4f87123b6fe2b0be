package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that pins a sequence number, whose versions compaction preserves until it is closed.
 */
final class PinnedSnapshot implements Snapshot {

  private final StoreReadPath storeReadPath;
  private final long sequence;
  private final AtomicBoolean closed = new AtomicBoolean();

  PinnedSnapshot(StoreReadPath storeReadPath, long sequence) {
    this.storeReadPath = storeReadPath;
    this.sequence = sequence;
  }

  @Override
  public long sequence() {
    return sequence;
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return storeReadPath.get(index, key, pinned());
  }

  @Override
  public <T> @Nullable T read(Index index, byte[] key, ValueReader<T> reader) {
    return storeReadPath.read(index, key, pinned(), reader);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return storeReadPath.getVersioned(index, key, pinned());
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return storeReadPath.cursor(index, range, pinned(), false);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return storeReadPath.cursor(index, range, pinned(), true);
  }

  @Override
  public Materialisation materialise(Path directory, Selection selection) throws IOException {
    SnapshotExporter copy = exporter(LocalDirectoryDisk.in(directory), selection);
    Thread thread = new Thread(copy::run, "lsm-materialise");
    thread.setDaemon(true);
    thread.start();
    return copy;
  }

  /** Creates an exporter that the caller runs on its own thread. */
  SnapshotExporter exporter(Disk target, Selection selection) {
    return storeReadPath.exporter(pinned(), target, selection);
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      storeReadPath.unpin(sequence);
    }
  }

  private long pinned() {
    if (closed.get()) {
      throw new IllegalStateException("the snapshot is closed");
    }
    return sequence;
  }
}
