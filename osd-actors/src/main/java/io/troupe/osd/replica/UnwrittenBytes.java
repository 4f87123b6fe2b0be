package io.troupe.osd.replica;

import io.troupe.actors.stream.PackedFileOffsetCodec;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.transport.ReadRedirect;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The bytes of a replica that were certainly never written, as far as its block maps do not show
 * them: a block is stored whole and padded with zeros, so a lost append can end inside one.
 * Positions are those of {@link PackedFileOffsetCodec}. Forgetting a range is safe.
 *
 * <pre>
 *   | end (i64) | gaps (u8) | each: begin (i64) | length (i16) |
 * </pre>
 */
final class UnwrittenBytes {
  /** The result of {@link #first} if no byte is known to be unwritten. */
  static final long NONE = Long.MAX_VALUE;

  /** The lowest gaps are kept, because only a gap in a file's gapless start is a loss. */
  private static final int MAX_GAPS = 4;

  private static final int BLOCK = ReadRedirect.BLOCK;

  /** Nothing was written from this position on. */
  private long end;

  /** The end of each gap by its beginning. A gap lies within one block, and below {@link #end}. */
  private final NavigableMap<Long, Long> gaps = new TreeMap<>();

  private UnwrittenBytes(long end) {
    this.end = end;
  }

  static UnwrittenBytes ofNewFile() {
    return new UnwrittenBytes(0);
  }

  static UnwrittenBytes unknown() {
    return new UnwrittenBytes(NONE);
  }

  static UnwrittenBytes decode(ByteBuffer in) {
    UnwrittenBytes decoded = new UnwrittenBytes(in.getLong());
    for (int left = in.get(); left > 0; left--) {
      long begin = in.getLong();
      decoded.gaps.put(begin, begin + in.getShort());
    }
    return decoded;
  }

  long end() {
    return end;
  }

  int encodedBytes() {
    return Long.BYTES + 1 + gaps.size() * (Long.BYTES + Short.BYTES);
  }

  void encode(ByteBuffer out) {
    out.putLong(end).put((byte) gaps.size());
    gaps.forEach((begin, until) -> out.putLong(begin).putShort((short) (until - begin)));
  }

  void written(long begin, long until) {
    if (begin > end) {
      long restOfLastBlock = Math.min(begin, Math.ceilDiv(end, BLOCK) * BLOCK);
      addGap(end, restOfLastBlock);
      addGap(Math.max(restOfLastBlock, begin / BLOCK * BLOCK), begin);
    } else {
      removeGaps(begin, until);
    }
    end = Math.max(end, until);
  }

  /** Records that a block was a hole until a write of only a part of it, which follows. */
  void blockAllocated(long position) {
    long block = position / BLOCK * BLOCK;
    removeGaps(block, block + BLOCK);
    addGap(block, Math.min(block + BLOCK, end));
  }

  void truncated(long position) {
    removeGaps(position, NONE);
    end = Math.min(end, position);
  }

  /** Returns the first unwritten position at or after the given one, or {@link #NONE}. */
  long first(long from) {
    for (Map.Entry<Long, Long> gap : gaps.entrySet()) {
      if (gap.getValue() > from) {
        return Math.max(from, gap.getKey());
      }
    }
    return Math.max(from, end);
  }

  /** Returns a read of live data with the first of its bytes that is known to be unwritten. */
  ObjectReadPlan mark(ObjectReadPlan read) {
    long begin = PackedFileOffsetCodec.of(read.object(), read.offset());
    return read.withWrittenBytes(Math.clamp(first(begin) - begin, 0, read.length()));
  }

  private void addGap(long begin, long until) {
    if (begin < until) {
      gaps.put(begin, until);
      if (gaps.size() > MAX_GAPS) {
        gaps.pollLastEntry();
      }
    }
  }

  private void removeGaps(long begin, long until) {
    if (!gaps.isEmpty()) {
      Map<Long, Long> before = new TreeMap<>(gaps);
      gaps.clear();
      before.forEach(
          (gapBegin, gapEnd) -> {
            addGap(gapBegin, Math.min(gapEnd, begin));
            addGap(Math.max(gapBegin, until), gapEnd);
          });
    }
  }
}
