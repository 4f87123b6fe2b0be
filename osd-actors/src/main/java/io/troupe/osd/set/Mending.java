package io.troupe.osd.set;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.ZeroBlocks;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares what the other members of a set have with what is right, and puts right what is not the
 * same. Thread-safe.
 */
final class Mending {
  private static final Logger LOG = LoggerFactory.getLogger(Mending.class);

  /** A disk that takes nothing would be asked for each block. */
  private static final long REST_NANOS = Duration.ofMinutes(10).toNanos();

  private enum Found {
    RIGHT,
    MENDED,
    UNKNOWN
  }

  private final CopiedDisk disk;
  private final Map<NodeId, Long> failedAt = new ConcurrentHashMap<>();

  Mending(CopiedDisk disk) {
    this.disk = disk;
  }

  /**
   * Looks at all members that should have it.
   *
   * @param own this node's copy, which was right just now
   */
  BlockFile.Compared mend(int segment, BlockFile own, long offset, MemorySegment good) {
    long end = ((long) segment << 32) + (offset + good.byteSize()) / CopiedFile.BLOCK;
    int mended = 0;
    int unknown = 0;
    try (Arena arena = Arena.ofShared()) { // what others send comes by a thread of its own
      MemorySegment there = arena.allocate(good.byteSize());
      for (Copies.Member m : disk.copies().members()) {
        Found found =
            m.isThere() && disk.has(m.node(), end) && !rests(m.node())
                ? compare(m.node(), segment, own, offset, good, there)
                : Found.UNKNOWN;
        mended += found == Found.MENDED ? 1 : 0;
        unknown += found == Found.UNKNOWN ? 1 : 0;
      }
    }
    return new BlockFile.Compared(mended, unknown);
  }

  private boolean rests(NodeId member) {
    Long last = failedAt.get(member);
    return last != null && System.nanoTime() - last < REST_NANOS;
  }

  private Found compare(
      NodeId member,
      int segment,
      BlockFile own,
      long offset,
      MemorySegment good,
      MemorySegment there) {
    try {
      boolean isReadable = isReadable(member, segment, offset, there);
      if (isReadable && there.mismatch(good) < 0) {
        return Found.RIGHT;
      }
      // What has just been given back is to stay so: it reads as zeros here, too.
      MemorySegment here = MemorySegment.ofArray(new byte[(int) good.byteSize()]);
      own.read(offset, here.asByteBuffer());
      boolean mended = false;
      for (long at = 0; at < good.byteSize(); ) {
        long end = at;
        while (end < good.byteSize()
            && isSame(here, good, end)
            && !(isReadable && isIntact(there, good, end))) {
          end += CopiedFile.BLOCK;
        }
        if (end > at) {
          disk.requireServing();
          CopiedFile.await(
              disk.copies().write(member, segment, offset + at, good.asSlice(at, end - at)));
          mended = true;
        }
        at = end + CopiedFile.BLOCK;
      }
      if (mended) {
        CopiedFile.await(disk.copies().sync(member, segment));
      }
      return mended ? Found.MENDED : Found.RIGHT;
    } catch (IOException e) {
      if (isOfDisk(e)) {
        failedAt.put(member, System.nanoTime());
        LOG.warn(
            "segment={} member={} event=not-mended cause=\"{}\"", segment, member, e.getMessage());
      } else {
        LOG.debug("segment={} member={} event=not-checked", segment, member, e);
      }
      return Found.UNKNOWN;
    }
  }

  /**
   * Whether a member's block must be kept. A block that matches the checksum is never overwritten,
   * even if it differs, because it may be the only right one. Zeros prove nothing: a missing block
   * reads as zeros.
   */
  private static boolean isIntact(MemorySegment there, MemorySegment good, long at) {
    MemorySegment block = there.asSlice(at, CopiedFile.BLOCK);
    return isSame(there, good, at)
        || (!ZeroBlocks.isZero(block)
            && checksum(block) == checksum(good.asSlice(at, CopiedFile.BLOCK)));
  }

  private static long checksum(MemorySegment block) {
    CRC32C crc = new CRC32C();
    crc.update(block.asByteBuffer());
    return crc.getValue();
  }

  private static boolean isSame(MemorySegment one, MemorySegment other, long block) {
    long end = block + CopiedFile.BLOCK;
    return MemorySegment.mismatch(one, block, end, other, block, end) < 0;
  }

  /** What its disk cannot read may be written anew. */
  private boolean isReadable(NodeId member, int segment, long offset, MemorySegment into)
      throws IOException {
    try {
      CopiedFile.await(disk.copies().read(member, segment, offset, into));
      return true;
    } catch (IOException e) {
      if (isOfDisk(e)) {
        return false;
      }
      throw e;
    }
  }

  /** Whether the member has answered, and its disk is to blame. */
  static boolean isOfDisk(IOException e) {
    return e.getCause() instanceof FsException f && f.errno() == Errno.EIO;
  }
}
