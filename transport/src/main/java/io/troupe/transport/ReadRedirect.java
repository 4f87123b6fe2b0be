package io.troupe.transport;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectTarget;
import java.lang.foreign.MemorySegment;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A redirect from a set's master to another member, with the locations of the requested blocks at
 * the time of the reply. A set writes each location only once. A later read there returns that
 * data, zeros if the block was freed or never arrived, or corrupt data, and the block's checksum
 * tells which. Zeros are never accepted, because other data can have the same checksum.
 *
 * @param member the OSD to read from
 * @param load the master's read load; a member with a higher load should refuse
 * @param reply the result to return with the data
 */
public record ReadRedirect(
    NodeId member, long load, ObjectIoResult.Read reply, List<BlockRun> runs) {
  /** The block size of segments and checksums. */
  public static final int BLOCK = 4096;

  /** The object size with which a segment is addressed. */
  public static final int PART = 1 << 20;

  /** Bounded because each run is a separate request. */
  public static final int MAX_RUNS = 8;

  private static final int MAX_BLOCKS = ObjectStreamFrameHeader.MAX_PAYLOAD / BLOCK;
  private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[BLOCK]);
  private static final int CHECKSUM_OF_ZEROS = ObjectStreamFrameHeader.checksum(ZEROS);

  /**
   * Consecutive blocks of a segment.
   *
   * @param checksums the CRC32C of each block
   */
  public record BlockRun(int segment, int firstBlock, int[] checksums) {}

  /** The outcome of a fetch. */
  public enum FetchResult {
    RIGHT,
    /** Some data was not received. */
    MISSED,
    /** A checksum did not match. */
    WRONG
  }

  /** Reads from the member. */
  @FunctionalInterface
  public interface SegmentReader {
    /**
     * Reads a range of a segment or of a shard file.
     *
     * @return whether the data arrived; the memory is not written after completion
     */
    CompletionStage<Boolean> read(
        ObjectTarget segment, long object, int offset, MemorySegment into);
  }

  // ---- client side

  /** Blocks and their destination. A partial last block goes to a separate buffer. */
  private record BlockRead(int segment, int firstBlock, MemorySegment into) {}

  /**
   * Fetches and verifies all blocks.
   *
   * @param memory the read's destination; its content is undefined unless the result is {@link
   *     FetchResult#RIGHT}
   */
  public CompletionStage<FetchResult> fetch(int set, SegmentReader from, MemorySegment memory) {
    long whole = memory.byteSize() / BLOCK * BLOCK;
    MemorySegment last = MemorySegment.ofArray(new byte[whole == memory.byteSize() ? 0 : BLOCK]);
    CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
    for (BlockRead p : pieces(memory, whole, last)) {
      CompletionStage<Boolean> one =
          from.read(
              ObjectTarget.ofSegmentId(set, p.segment),
              (long) p.firstBlock * BLOCK / PART,
              (int) ((long) p.firstBlock * BLOCK % PART),
              p.into);
      all = all.thenCombine(one, Boolean::logicalAnd);
    }
    return all.thenApply(
        received -> {
          if (!received) {
            return FetchResult.MISSED;
          }
          FetchResult verdict = verify(memory, whole, last);
          if (verdict == FetchResult.RIGHT) {
            memory.asSlice(whole).copyFrom(last.asSlice(0, memory.byteSize() - whole));
          }
          return verdict;
        });
  }

  private List<BlockRead> pieces(MemorySegment memory, long whole, MemorySegment last) {
    List<BlockRead> pieces = new ArrayList<>();
    long at = 0;
    for (BlockRun r : runs) {
      for (int b = 0; b < r.checksums.length; ) {
        int first = r.firstBlock + b;
        int n = Math.min(r.checksums.length - b, PART / BLOCK - first % (PART / BLOCK));
        if (at < whole) {
          n = (int) Math.min(n, (whole - at) / BLOCK);
          pieces.add(new BlockRead(r.segment, first, memory.asSlice(at, (long) n * BLOCK)));
        } else {
          pieces.add(new BlockRead(r.segment, first, last));
        }
        at += (long) n * BLOCK;
        b += n;
      }
    }
    return pieces;
  }

  private FetchResult verify(MemorySegment memory, long whole, MemorySegment last) {
    long at = 0;
    for (BlockRun r : runs) {
      for (int checksum : r.checksums) {
        MemorySegment block = at < whole ? memory.asSlice(at, BLOCK) : last;
        if (ObjectStreamFrameHeader.checksum(block) != checksum) {
          return FetchResult.WRONG;
        }
        if (checksum == CHECKSUM_OF_ZEROS && block.mismatch(ZEROS) < 0) {
          return FetchResult.MISSED; // the member may lack a block that has the same checksum
        }
        at += BLOCK;
      }
    }
    return FetchResult.RIGHT;
  }

  // ---- encoding as the detail of a reply

  /** Encodes the redirect in at most 2 KiB. */
  public String encode() {
    ByteBuffer out = ByteBuffer.allocate(ObjectStreamFrameHeader.MAX_TEXT / 2);
    out.putLong(member.uuid().getMostSignificantBits());
    out.putLong(member.uuid().getLeastSignificantBits());
    out.putLong(load).putLong(reply.incarnation()).putLong(reply.truncateEpoch());
    out.putLong(FrameVersion3.readStatus(reply));
    for (BlockRun r : runs) {
      out.putInt(r.segment).putInt(r.firstBlock).putShort((short) r.checksums.length);
      for (int checksum : r.checksums) {
        out.putInt(checksum);
      }
    }
    return Base64.getEncoder().encodeToString(Arrays.copyOf(out.array(), out.position()));
  }

  /**
   * Decodes a redirect.
   *
   * @param length the length of the read
   * @return empty if the redirect is malformed or does not cover the read
   */
  public static Optional<ReadRedirect> decode(String detail, int length) {
    try {
      ByteBuffer in = ByteBuffer.wrap(Base64.getDecoder().decode(detail));
      NodeId member = new NodeId(new UUID(in.getLong(), in.getLong()));
      long load = in.getLong();
      ObjectIoResult.Read reply =
          FrameVersion3.readResult(length, in.getLong(), (int) in.getLong(), in.getLong());
      List<BlockRun> runs = new ArrayList<>();
      int blocks = 0;
      while (in.hasRemaining()) {
        int segment = in.getInt();
        int first = in.getInt();
        int[] checksums = new int[in.getShort()];
        for (int i = 0; i < checksums.length; i++) {
          checksums[i] = in.getInt();
        }
        blocks += checksums.length;
        if (first < 0 || checksums.length == 0 || blocks > MAX_BLOCKS) {
          return Optional.empty();
        }
        runs.add(new BlockRun(segment, first, checksums));
      }
      return blocks == Math.ceilDiv(length, BLOCK)
          ? Optional.of(new ReadRedirect(member, load, reply, runs))
          : Optional.empty();
    } catch (IllegalArgumentException | BufferUnderflowException | NegativeArraySizeException e) {
      return Optional.empty();
    }
  }
}
