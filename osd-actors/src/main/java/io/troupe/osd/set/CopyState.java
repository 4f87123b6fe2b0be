package io.troupe.osd.set;

import io.troupe.osd.store.BlockDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The identity and the watermark of a member's copy. The watermark is the note {@code mark} beside
 * the segments, so that it goes back with them if they are restored from a backup. The member
 * advances it, and so does a master of an older release.
 *
 * <pre>
 *                0                8
 *   on the disk  | generation i64 | complete to i64 |
 *
 *                0            1          9                 17               25
 *   on the way   | version u8 | copy i64 | incarnation i64 | generation i64 | complete to i64 |
 * </pre>
 *
 * @param copy see {@link CopyId}
 * @param incarnation of the process that keeps it
 * @param generation higher with each mark, whoever is master; 0 where there is none
 * @param completeTo it has all blocks in front of that location
 * @param takesMarks earlier versions do not
 */
public record CopyState(
    long copy, long incarnation, long generation, long completeTo, boolean takesMarks) {
  private static final String NOTE = "mark";
  private static final byte VERSION = 1;

  /** On the way. */
  static final int BYTES = 1 + 4 * Long.BYTES;

  /** Of a member of an earlier version. */
  static CopyState unmarked(long copy) {
    return new CopyState(copy, 0, 0, 0, false);
  }

  /** As a disk has it now. */
  public static CopyState of(BlockDisk disk, long incarnation) throws IOException {
    long copy = CopyId.of(disk);
    byte[] none = new byte[2 * Long.BYTES];
    ByteBuffer mark =
        ByteBuffer.wrap(disk.readNote(NOTE).filter(n -> n.length == none.length).orElse(none));
    return new CopyState(copy, incarnation, mark.getLong(), mark.getLong(), true);
  }

  /**
   * Gives a disk the mark of another state, durably. One at a time: a master that is none any more
   * may still ask for it.
   *
   * @param seen what the master knows is about that one
   * @throws IOException also where the disk is in another state by now
   */
  public static void advance(LocalCopy disk, CopyState seen, CopyState next) throws IOException {
    synchronized (disk.markLock()) {
      if (!of(disk, disk.incarnation()).equals(seen)) {
        throw new IOException("the copy has changed since it was asked");
      }
      disk.writeNote(
          NOTE,
          ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(next.generation)
              .putLong(next.completeTo)
              .array());
    }
  }

  /** The next generation, with another watermark. */
  CopyState marked(long to) {
    return new CopyState(copy, incarnation, generation + 1, to, takesMarks);
  }

  /** Whether this copy has kept everything that it confirmed in the other state. */
  boolean follows(CopyState before) {
    return copy == before.copy
        && incarnation == before.incarnation
        && generation >= before.generation
        && completeTo >= before.completeTo;
  }

  ByteBuffer encode(ByteBuffer out) {
    return out.put(VERSION)
        .putLong(copy)
        .putLong(incarnation)
        .putLong(generation)
        .putLong(completeTo);
  }

  /** Empty for the zeros that an earlier version answers. */
  static Optional<CopyState> decode(ByteBuffer in) {
    return in.remaining() >= BYTES && in.get() == VERSION
        ? Optional.of(new CopyState(in.getLong(), in.getLong(), in.getLong(), in.getLong(), true))
        : Optional.empty();
  }
}
