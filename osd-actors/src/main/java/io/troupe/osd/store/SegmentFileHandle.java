package io.troupe.osd.store;

import io.troupe.actors.replica.ByteRange;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The open file of a segment. Thread-safe. */
public interface SegmentFileHandle extends Closeable {
  /** Returns the name for logs and errors. */
  String name();

  /** Writes the whole buffer, and extends the file if necessary. */
  void write(long offset, ByteBuffer from) throws IOException;

  /** Writes bulk data that will not be read soon, and may bypass the page cache. */
  default void writeThrough(long offset, ByteBuffer from) throws IOException {
    write(offset, from);
  }

  /** Fills the whole buffer, with zeros beyond the end of the file. */
  void read(long offset, ByteBuffer into) throws IOException;

  /** As {@link #read}, but bypasses the page cache. */
  default void readFromDisk(long offset, ByteBuffer into) throws IOException {
    read(offset, into);
  }

  /** Another member's replica of the segment. */
  @FunctionalInterface
  interface RemoteReplica {
    /**
     * As {@link SegmentFileHandle#read}.
     *
     * @return whether this replica {@linkplain SegmentFileHandle#isKnownToHold is known to hold}
     *     the range
     * @throws ReplicaUnreachableException if the replica is unreachable
     */
    boolean read(long offset, ByteBuffer into) throws IOException;
  }

  /** Whether this copy is known to have received all blocks of a range that the index refers to. */
  default boolean isKnownToHold(long offset, long length) {
    return true;
  }

  /** Returns the other replicas, which may have blocks that are bad here. */
  default List<RemoteReplica> copies() {
    return List.of();
  }

  /** Writes good data from another replica, to the local disk only. */
  default void repair(long offset, ByteBuffer good) throws IOException {
    write(offset, good);
  }

  /**
   * Makes the contents durable. A failure is final, because the state of the disk is then unknown.
   */
  void force() throws IOException;

  /**
   * Starts to write a range to the disk, so that a later force has less to do. Only that force
   * reports failures.
   */
  void beginWriteOut(long offset, long length);

  /**
   * As {@link #beginWriteOut}, and also drops the pages that are already written from the page
   * cache.
   */
  default void writeOutAndEvict(long offset, long length) {
    beginWriteOut(offset, length);
  }

  /** Punches a hole if the file system supports it. The range then reads as zeros. */
  void punch(long offset, long length) throws IOException;

  /** Punches several holes, which a replicated file sends to the other members together. */
  default void punch(List<ByteRange> ranges) throws IOException {
    for (ByteRange r : ranges) {
      punch(r.offset(), r.length());
    }
  }

  long sizeBytes() throws IOException;
}
