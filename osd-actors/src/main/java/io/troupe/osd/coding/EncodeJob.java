package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.osd.store.SegmentFileHandle;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Codes the live blocks of a segment, which it reads from the copies or from an older stripe. Not
 * thread-safe.
 */
final class EncodeJob implements StripeJob {
  private final int segment;
  private final ErasureCode code;
  private final CodedDisk disk;
  private final LiveBlocks live;
  private final StripeContents contents;
  private final ShardWriter writer;
  private final RowBuffers buffers;
  private final long shardBytes;

  /** For each data shard, the next block of the segment. */
  private final int[] next;

  private long offset;

  EncodeJob(
      int segment,
      ErasureCode code,
      CodedDisk disk,
      LiveBlocks live,
      ShardWriter writer,
      RowBuffers buffers) {
    this.segment = segment;
    this.code = code;
    this.disk = disk;
    this.live = live;
    this.contents = new StripeContents(code, live.referenced());
    this.writer = writer;
    this.buffers = buffers;
    this.shardBytes = (long) Stripe.shardBlocks(code, contents.blocks()) * Stripe.BLOCK;
    this.next = IntStream.range(0, code.dataShards()).map(contents::firstBlockOf).toArray();
  }

  @Override
  public int segment() {
    return segment;
  }

  @Override
  public ShardWriter writer() {
    return writer;
  }

  @Override
  public long step() throws IOException {
    int bytes = (int) Math.min(Stripe.ROW, shardBytes - offset);
    if (bytes == 0) {
      return 0;
    }
    writer.awaitAllBut(RowBuffers.ROWS - 1);
    List<MemorySegment> row = buffers.at(offset, bytes);
    MemorySegment[] shards =
        row.stream().map(buffer -> buffer.asSlice(0, bytes)).toArray(MemorySegment[]::new);
    try (SegmentFileHandle source = disk.openSource(segment)) {
      for (int shard = 0; shard < code.dataShards(); shard++) {
        fill(source, shard, shards[shard]);
      }
    }
    Parity.encode(code, shards);
    for (int shard = 0; shard < shards.length; shard++) {
      contents.addChecksums(shard, offset, shards[shard]);
    }
    writer.write(offset, bytes, row);
    offset += bytes;
    return (long) bytes * code.dataShards();
  }

  private void fill(SegmentFileHandle source, int shard, MemorySegment into) throws IOException {
    MemorySegment rest = into;
    for (int block = live.referenced().nextSetBit(next[shard]);
        block >= 0 && rest.byteSize() > 0;
        block = live.referenced().nextSetBit(next[shard])) {
      int blocks =
          (int)
              Math.min(
                  live.referenced().nextClearBit(block) - block, rest.byteSize() / Stripe.BLOCK);
      read(source, block, rest.asSlice(0, (long) blocks * Stripe.BLOCK));
      rest = rest.asSlice((long) blocks * Stripe.BLOCK);
      next[shard] = block + blocks;
    }
    rest.fill((byte) 0);
  }

  /**
   * Takes each block from the first copy in which it is intact. One that was freed since the scan
   * may have any contents.
   */
  private void read(SegmentFileHandle source, int first, MemorySegment into) throws IOException {
    long position = (long) first * Stripe.BLOCK;
    try {
      source.read(position, into.asByteBuffer());
    } catch (IOException e) {
      into.fill((byte) 0); // the other copies are asked
    }
    BitSet bad = new BitSet();
    for (int i = 0;
        i < into.byteSize() / Stripe.BLOCK
            && disk.reader().rules().contains(CodingSafetyRule.VERIFY_SOURCE_BLOCKS);
        i++) {
      bad.set(first + i, !live.matches(first + i, block(into, i)));
    }
    if (bad.isEmpty()) {
      return;
    }
    bad.andNot(disk.changes().freedIn(segment));
    for (Iterator<SegmentFileHandle.RemoteReplica> copies = source.copies().iterator();
        !bad.isEmpty() && copies.hasNext(); ) {
      takeFrom(copies.next(), first, into, bad);
    }
    bad.andNot(disk.changes().freedIn(segment));
    if (!bad.isEmpty()) {
      throw new IOException(
          "segment "
              + segment
              + " has a block without a readable copy; run troupe check to find the file");
    }
  }

  private void takeFrom(
      SegmentFileHandle.RemoteReplica copy, int first, MemorySegment into, BitSet bad) {
    MemorySegment other = MemorySegment.ofArray(new byte[(int) into.byteSize()]);
    try {
      boolean unused = copy.read((long) first * Stripe.BLOCK, other.asByteBuffer());
    } catch (IOException e) {
      return; // another copy may answer
    }
    for (int block = bad.nextSetBit(0); block >= 0; block = bad.nextSetBit(block + 1)) {
      if (live.matches(block, block(other, block - first))) {
        block(into, block - first).copyFrom(block(other, block - first));
        bad.clear(block);
      }
    }
  }

  private static MemorySegment block(MemorySegment run, int index) {
    return run.asSlice((long) index * Stripe.BLOCK, Stripe.BLOCK);
  }

  StripeContents contents() {
    return contents;
  }

  /**
   * Returns the finished stripe. Its first file number is unique, and so serves as the generation.
   */
  Stripe stripe(long nowMillis) {
    List<Stripe.Shard> shards = List.copyOf(writer.targets().values());
    return new Stripe(
        segment, code, shards.getFirst().file(), contents.blocks(), shards, nowMillis, false);
  }
}
