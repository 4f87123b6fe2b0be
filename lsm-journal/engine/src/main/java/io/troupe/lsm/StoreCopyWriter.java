package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Builds a copy of a store atomically in an empty directory. A marker file is synced before the
 * first file is added, and removed once everything is durable; a directory with the marker cannot
 * be opened. An unfinished copy is deleted, because it may have filled the source store's disk.
 */
final class StoreCopyWriter implements Closeable {

  private static final String MARKER = "INCOMPLETE";
  private static final int CHUNK_BYTES = 1 << 20;

  private final Disk target;
  private final Closeable lock;
  private boolean complete;

  private StoreCopyWriter(Disk target, Closeable lock) {
    this.target = target;
    this.lock = lock;
  }

  /**
   * Begins a copy, after deleting the files of an unfinished one.
   *
   * @throws IOException if the directory contains anything else
   */
  static StoreCopyWriter begin(Disk target) throws IOException {
    Closeable lock = target.lock();
    boolean done = false;
    try {
      List<String> existing = target.list();
      if (!existing.isEmpty() && !existing.contains(MARKER)) {
        throw new IOException(
            "the directory for the copy is not empty: it has " + existing.getFirst());
      }
      if (existing.isEmpty()) {
        target.create(MARKER).close();
      }
      target.sync(); // even for an existing marker: its creator may have crashed before syncing
      for (String left : existing) {
        if (!left.equals(MARKER)) {
          target.delete(left);
        }
      }
      done = true;
      return new StoreCopyWriter(target, lock);
    } finally {
      if (!done) {
        lock.close();
      }
    }
  }

  /** Fails when a directory holds an unfinished copy. */
  static void rejectUnfinished(Disk disk) throws IOException {
    if (disk.list().contains(MARKER)) {
      throw new IOException(
          "the directory holds a copy of a store that was not finished (file " + MARKER + ")");
    }
  }

  /**
   * Adds a file by hard-linking the source or an identical file of an earlier copy, or else by
   * copying.
   */
  void linkOrCopy(Disk source, String name, Optional<Disk> earlier) throws IOException {
    if (source.link(name, target)) {
      return;
    }
    if (earlier.isPresent()
        && earlier.get().list().contains(name)
        && hasSameContent(source, earlier.get(), name)
        && earlier.get().link(name, target)) {
      return;
    }
    copy(source, name);
  }

  /** Copies a file. Required for files that will be modified. */
  void copy(Disk source, String name) throws IOException {
    ByteBuffer chunk = NativeMemoryAllocator.buffer(CHUNK_BYTES);
    try (DiskFile from = source.open(name);
        DiskFile to = target.create(name)) {
      long size = from.size();
      for (long at = 0; at < size; at += chunk.limit()) {
        read(name, from, at, size, chunk);
        to.write(at, chunk);
        to.force(); // sync per chunk: one large sync would delay log syncs
        chunk.flip();
      }
    }
  }

  /**
   * Writes the manifest and removes the marker. All tables of the version must have been added.
   *
   * @param losses the source's data losses, which the copy inherits
   */
  void finish(LsmTreeVersion version, Losses losses) throws IOException {
    losses.copyTo(target);
    target.sync();
    ManifestLog.create(target, version, version.nextFile()).close();
    complete = true; // only the marker is left to remove
    target.delete(MARKER);
    target.sync();
  }

  /** Deletes the copied files unless the copy was finished. */
  @Override
  public void close() throws IOException {
    try (lock) {
      if (!complete) {
        for (String name : target.list()) {
          if (!name.equals(MARKER)) {
            target.delete(name);
          }
        }
      }
    }
  }

  private static boolean hasSameContent(Disk a, Disk b, String name) throws IOException {
    ByteBuffer left = NativeMemoryAllocator.buffer(CHUNK_BYTES);
    ByteBuffer right = NativeMemoryAllocator.buffer(CHUNK_BYTES);
    try (DiskFile one = a.open(name);
        DiskFile other = b.open(name)) {
      long size = one.size();
      if (other.size() != size) {
        return false;
      }
      for (long at = 0; at < size; at += left.limit()) {
        read(name, one, at, size, left);
        read(name, other, at, size, right);
        if (!left.equals(right)) {
          return false;
        }
      }
      return true;
    }
  }

  private static void read(String name, DiskFile file, long at, long size, ByteBuffer chunk)
      throws IOException {
    chunk.clear().limit((int) Math.min(chunk.capacity(), size - at));
    if (file.read(at, chunk) != chunk.limit()) {
      throw new CorruptionException(name, at, "the file was truncated during the copy");
    }
    chunk.flip();
  }
}
