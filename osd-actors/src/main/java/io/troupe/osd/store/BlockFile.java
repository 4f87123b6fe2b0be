package io.troupe.osd.store;

import io.troupe.actors.replica.ByteRange;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The open file of a segment. Thread-safe. */
public interface BlockFile extends Closeable {
  /** What logs and errors call it. */
  String name();

  /** Writes the whole buffer, growing the file where it ends before that. */
  void write(long offset, ByteBuffer from) throws IOException;

  /** The same of much that nobody reads soon: it need take no room in the system's memory. */
  default void writeThrough(long offset, ByteBuffer from) throws IOException {
    write(offset, from);
  }

  /** Fills the whole buffer; what lies behind the end of the file reads as zeros. */
  void read(long offset, ByteBuffer into) throws IOException;

  /**
   * As {@link #read}, of what the disk itself has; it takes no room in the system's memory
   * afterwards.
   */
  default void readFromDisk(long offset, ByteBuffer into) throws IOException {
    read(offset, into);
  }

  /** What somebody else has of it. */
  @FunctionalInterface
  interface Copy {
    /**
     * As {@link BlockFile#read}.
     *
     * @return whether this copy {@linkplain BlockFile#isKnownToHold is known to hold} the range
     * @throws CopyAwayException if nobody knows now what it has
     */
    boolean read(long offset, ByteBuffer into) throws IOException;
  }

  /** Whether this copy is known to have received all blocks of a range that the index refers to. */
  default boolean isKnownToHold(long offset, long length) {
    return true;
  }

  /** Those that others have now, any of which may be better than this one. */
  default List<Copy> copies() {
    return List.of();
  }

  /** Writes what a copy had, here only. */
  default void mend(long offset, ByteBuffer good) throws IOException {
    write(offset, good);
  }

  /** Makes the contents durable. A failure is final: nobody knows then what is on the disk. */
  void force() throws IOException;

  /**
   * Begins to write a range out, so that a later force finds less to do. Tells of no failure: the
   * next force does.
   */
  void beginWriteOut(long offset, long length);

  /** The same, and what has been written out before takes no room in the system's memory. */
  default void letGo(long offset, long length) {
    beginWriteOut(offset, length);
  }

  /** Gives a range back to the file system, where that can. It reads as zeros then. */
  void punch(long offset, long length) throws IOException;

  /** The same of several: who has to tell others does so once. */
  default void punch(List<ByteRange> ranges) throws IOException {
    for (ByteRange r : ranges) {
      punch(r.offset(), r.length());
    }
  }

  long sizeBytes() throws IOException;
}
