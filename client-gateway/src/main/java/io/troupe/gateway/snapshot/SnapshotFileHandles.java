package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The open files of snapshots. No server knows of them. A handle contains the number of its
 * snapshot, so it never reads another snapshot, even after a takeover. Confined to the gateway
 * actor.
 *
 * <pre>
 *   | 0 | 1 | snapshot (31 bits) | serial number (31 bits) |
 * </pre>
 */
public final class SnapshotFileHandles {
  private static final int FIELD_BITS = 31;
  private static final long MARK = 1L << (2 * FIELD_BITS);

  /**
   * An open file.
   *
   * @param inode the number in the volume
   * @param attributes empty after a takeover, until the first use
   */
  private record OpenFile(long inode, Optional<Attributes> attributes) {}

  private final SnapshotCatalog catalog;
  private final SnapshotDataReader data;
  private final Map<Long, OpenFile> files = new HashMap<>();
  private int lastSerial;

  public SnapshotFileHandles(SnapshotCatalog catalog, SnapshotDataReader data) {
    this.catalog = catalog;
    this.data = data;
  }

  public static boolean isSnapshotHandle(long handle) {
    return handle >= MARK;
  }

  private static int snapshotOf(long handle) {
    return (int) (handle >>> FIELD_BITS) & Integer.MAX_VALUE;
  }

  /** Returns a new handle for a file, given its attributes as the MRC has returned them. */
  public long open(int snapshot, Attributes file) {
    long handle;
    do {
      lastSerial = (lastSerial + 1) & Integer.MAX_VALUE;
      handle = MARK | (long) snapshot << FIELD_BITS | lastSerial;
    } while (files.containsKey(handle));
    files.put(handle, new OpenFile(file.inode(), Optional.of(file)));
    return handle;
  }

  /** Restores a handle of the mount's previous process. */
  public void inherit(long handle, long inode) {
    catalog.bind(snapshotOf(handle));
    files.put(handle, new OpenFile(SnapshotInodeNumbers.inVolume(inode), Optional.empty()));
  }

  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return AsyncResultCombinators.then(
        attributes(handle), file -> data.read(snapshotOf(handle), file, offset, destination));
  }

  /** Returns 0 if the size is unknown. */
  public long sizeBytes(long handle) {
    return Optional.ofNullable(files.get(handle))
        .flatMap(OpenFile::attributes)
        .map(Attributes::sizeBytes)
        .orElse(0L);
  }

  /** Finds the next hole or data, like lseek(2). */
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    return AsyncResultCombinators.then(
        attributes(handle), file -> data.seek(snapshotOf(handle), file, offset, hole));
  }

  public CompletionStage<Result<Done>> release(long handle) {
    return files.remove(handle) == null ? badHandle(handle) : AsyncResultCombinators.done();
  }

  private CompletionStage<Result<Attributes>> attributes(long handle) {
    OpenFile file = files.get(handle);
    if (file == null) {
      return badHandle(handle);
    }
    if (file.attributes().isPresent()) {
      return AsyncResultCombinators.ok(file.attributes().get());
    }
    return AsyncResultCombinators.map(
        data.describe(snapshotOf(handle), file.inode()),
        layout -> {
          files.replace(handle, new OpenFile(file.inode(), Optional.of(layout.attributes())));
          return layout.attributes();
        });
  }

  private static <T> CompletionStage<Result<T>> badHandle(long handle) {
    return AsyncResultCombinators.failed(Errno.EBADF, "file handle " + handle + " is not open");
  }
}
