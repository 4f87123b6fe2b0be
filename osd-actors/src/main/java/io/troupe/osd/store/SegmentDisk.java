package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaScrubResult;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The storage of a store's segments and small metadata files (notes). Tests substitute a disk that
 * loses and tears unsynced writes. A full disk throws {@link io.troupe.lsm.disk.NoSpaceException}.
 * Thread-safe.
 */
public interface SegmentDisk {
  /** Returns the name for logs and errors. */
  String name();

  /** Whether other OSDs have replicas of the segments, in which case some may be missing here. */
  default boolean isReplicated() {
    return false;
  }

  /** Whether this node should hold every block that the index references. */
  default boolean isComplete() {
    return true;
  }

  /** The context for repairing this node's replica, if the disk belongs to a replica set. */
  default Optional<ReplicaRepairContext> memberCopy() {
    return Optional.empty();
  }

  /**
   * Has the other members verify and repair a range of a file's objects.
   *
   * @param objects how many objects the range holds
   * @param lost how many of them are known to be damaged in all copies
   */
  default ReplicaScrubResult checkCopies(
      FileId file, long from, long below, int objects, int lost) {
    return ReplicaScrubResult.NONE;
  }

  /** The state of an object's coded blocks. Later constants take precedence. */
  enum CodedCheck {
    /** Also the result for an object without coded blocks. */
    INTACT,
    /** A bad shard was found, and is being rebuilt. */
    REPAIRED,
    /** The blocks are readable, but a shard is unreachable or has not been rebuilt yet. */
    DEGRADED,
    DAMAGED,
    /** The blocks cannot be read without an OSD that is unreachable. */
    UNDECIDED
  }

  /** Verifies the data and parity of those blocks of an object that lie in coded segments. */
  default CodedCheck checkCoded(ReferencedBlockIndex.Entry object) {
    return CodedCheck.INTACT;
  }

  /** Whether a block that no index references may be overwritten in place. */
  default boolean allowsOverwrite() {
    return true;
  }

  /** Reads a note, which is a small metadata file next to the segments. */
  Optional<byte[]> readNote(String note) throws IOException;

  /** Writes or replaces a note atomically and durably. */
  void writeNote(String note, byte[] bytes) throws IOException;

  /** Durably removes a note, if it exists. */
  void removeNote(String note) throws IOException;

  /** Returns the numbers of the existing segments. */
  List<Integer> list() throws IOException;

  /** Creates a segment and makes its directory entry durable. */
  SegmentFileHandle create(int id) throws IOException;

  SegmentFileHandle open(int id) throws IOException;

  default boolean has(int id) throws IOException {
    return list().contains(id);
  }

  default SegmentFileHandle openOrCreate(int id) throws IOException {
    return has(id) ? open(id) : create(id);
  }

  /** Opens a segment that {@link #list} did not return, if other replicas may have its data. */
  default Optional<SegmentFileHandle> find(int id) throws IOException {
    return Optional.empty();
  }

  /** Deletes a segment. The deletion becomes durable later. */
  void delete(int id) throws IOException;

  long freeBytes() throws IOException;

  /**
   * Returns the space that the fullest other replica offers to clients, which excludes its
   * reserves.
   */
  default long peerFreeBytes() {
    return Long.MAX_VALUE;
  }

  /** Whether space is short, and background work is about to free some. */
  default boolean isFreeingSpace() {
    return false;
  }

  long totalBytes() throws IOException;
}
