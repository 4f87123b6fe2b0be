package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.CheckedCopy;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The one seam between the segments and the file system, so that tests can put a disk under them
 * that loses and tears what was not forced. A full disk is told by {@link
 * io.troupe.lsm.disk.NoSpaceException}. Thread-safe.
 */
public interface BlockDisk {
  /** What logs and errors call it. */
  String name();

  /** Whether others have copies of the segments, of which some may be missing here. */
  default boolean hasCopies() {
    return false;
  }

  /** Whether this node should have all that the index refers to, and lacks nothing any more. */
  default boolean hasAll() {
    return true;
  }

  /** The view by which this node heals its copy, if the disk belongs to a replica set. */
  default Optional<StoredCopy> memberCopy() {
    return Optional.empty();
  }

  /**
   * Has the other members verify and repair a range of a file's objects.
   *
   * @param objects how many objects the range holds
   * @param lost how many of them are known to be damaged in all copies
   */
  default CheckedCopy checkCopies(FileId file, long from, long below, int objects, int lost) {
    return CheckedCopy.NONE;
  }

  /** Whether a block may be written again that no index knows. */
  default boolean overwrites() {
    return true;
  }

  /** A small file beside the segments; absent if there is none. */
  Optional<byte[]> readNote(String note) throws IOException;

  /** Writes or replaces a note, as a whole and durably. */
  void writeNote(String note, byte[] bytes) throws IOException;

  /** Durable on return; no error where there is none. */
  void removeNote(String note) throws IOException;

  /** Numbers of the segments that are there. */
  List<Integer> list() throws IOException;

  /** A new segment; its name is durable when this returns. */
  BlockFile create(int id) throws IOException;

  BlockFile open(int id) throws IOException;

  default boolean has(int id) throws IOException {
    return list().contains(id);
  }

  default BlockFile openOrCreate(int id) throws IOException {
    return has(id) ? open(id) : create(id);
  }

  /** A segment that {@link #list} did not name, where others may have what it holds. */
  default Optional<BlockFile> find(int id) throws IOException {
    return Optional.empty();
  }

  /** Deletes, sooner or later durably. */
  void delete(int id) throws IOException;

  long freeBytes() throws IOException;

  long totalBytes() throws IOException;
}
