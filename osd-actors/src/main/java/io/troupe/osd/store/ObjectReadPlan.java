package io.troupe.osd.store;

import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.transport.ReadRedirect;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/**
 * A range of an object with its block map. Another thread may perform the read.
 *
 * @param writtenBytes the byte after so many was never written, even if its block exists
 */
public record ObjectReadPlan(
    FileDataHandle owner, long object, int offset, int length, BlockMap map, int writtenBytes) {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  public ObjectReadPlan withWrittenBytes(int bytes) {
    return new ObjectReadPlan(owner, object, offset, length, map, bytes);
  }

  /** Bytes of scratch space that {@link #read} needs. */
  public int scratchBytes() {
    int first = offset / BLOCK;
    int last = (offset + length - 1) / BLOCK;
    return (last - first + 1) * BLOCK;
  }

  /**
   * Reads whole blocks into the scratch space and checks them.
   *
   * @return the range, a slice of the scratch space
   * @throws ObjectStoreException EIO if a block cannot be read or does not verify
   */
  public MemorySegment read(MemorySegment scratch) throws ObjectStoreException {
    int first = offset / BLOCK;
    owner.blocks().read(object, map, first, scratchBytes() / BLOCK, scratch);
    return scratch.asSlice(offset - (long) first * BLOCK, length);
  }

  /**
   * Returns the range's locations in segments, for a redirect. Only the file's owner may call it.
   *
   * @return empty if the range is unaligned or too fragmented, or has a hole or a lost, inline or
   *     unsynced block; also if a block has the checksum of zeros, since a reader could not tell
   *     that a member lacks it
   */
  public Optional<List<ReadRedirect.BlockRun>> segmentRuns() {
    int end = Math.ceilDiv(offset + length, BLOCK);
    List<ReadRedirect.BlockRun> runs = new ArrayList<>();
    for (int b = offset / BLOCK; b < end; ) {
      int n = 0;
      while (b + n < end && isSettled(b + n) && map.location(b + n) == map.location(b) + n) {
        n++;
      }
      if (n == 0 || runs.size() == ReadRedirect.MAX_RUNS || offset % BLOCK != 0) {
        return Optional.empty();
      }
      int first = b;
      int[] checksums = IntStream.range(0, n).map(i -> map.checksum(first + i)).toArray();
      long at = map.location(b);
      runs.add(new ReadRedirect.BlockRun(BlockMap.segmentOf(at), BlockMap.blockOf(at), checksums));
      b += n;
    }
    return Optional.of(runs);
  }

  private boolean isSettled(int block) {
    return map.isStored(block)
        && !map.isLost(block)
        && !map.isFresh(block)
        && !map.hasChecksumOfZeros(block);
  }

  /** Returns the metadata of the read's reply. */
  public ObjectIoResult.Read replyMetadata() {
    // Truncates wait for reads.
    int unwritten = firstUnwritten();
    return new ObjectIoResult.Read(
        length,
        owner.incarnation(),
        owner.truncateEpoch(),
        true,
        unwritten < length ? OptionalInt.of(unwritten) : OptionalInt.empty());
  }

  private int firstUnwritten() {
    for (int block = offset / BLOCK; block * BLOCK < offset + writtenBytes; block++) {
      if (map.isHole(block)) {
        return Math.max(0, block * BLOCK - offset);
      }
    }
    return writtenBytes;
  }
}
