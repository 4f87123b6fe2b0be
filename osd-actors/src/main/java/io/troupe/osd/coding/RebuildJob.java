package io.troupe.osd.coding;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Replaces some shards of a stripe with new files. It copies what is readable, and reconstructs the
 * rest. Not thread-safe.
 */
final class RebuildJob implements StripeJob {
  /** The other buffers of the ring belong to writes. */
  private static final int ROWS_READ_AHEAD = 2;

  private final StripeIndex.Loaded source;
  private final StripeReader reader;
  private final ShardWriter writer;
  private final RowBuffers buffers;

  /** The shards to replace, as a bit set. */
  private int wanted;

  private final Deque<RowRead> reads = new ArrayDeque<>();
  private long requested;
  private long written;
  private boolean isDamaged;

  RebuildJob(
      StripeIndex.Loaded source, StripeReader reader, ShardWriter writer, RowBuffers buffers) {
    this.source = source;
    this.reader = reader;
    this.writer = writer;
    this.buffers = buffers;
    this.wanted = writer.targets().keySet().stream().mapToInt(shard -> 1 << shard).sum();
  }

  @Override
  public int segment() {
    return source.stripe().segment();
  }

  @Override
  public ShardWriter writer() {
    return writer;
  }

  @Override
  public long step() throws IOException {
    Stripe stripe = source.stripe();
    while (reads.size() < ROWS_READ_AHEAD && requested < stripe.shardBytes()) {
      writer.awaitAllBut(RowBuffers.ROWS - ROWS_READ_AHEAD);
      RowRead.Range row =
          new RowRead.Range(
              source,
              requested,
              bytesAt(requested),
              wanted,
              reader.faults().missingIn(stripe),
              ShardClient.ReadMode.RECOVERY);
      reads.add(
          new RowRead(reader.client(), row, buffers.at(requested, row.bytes()), reader.rules()));
      requested += row.bytes();
    }
    if (reads.isEmpty()) {
      return 0;
    }
    RowRead.Outcome outcome = reads.remove().finish();
    var unused = reader.faults().add(stripe, outcome);
    if (!outcome.isComplete() && (outcome.unreachable() & ~reader.removedShards(stripe)) != 0) {
      throw new IOException(
          "too few shards of segment "
              + segment()
              + " are readable; start the offline OSDs, or decommission them to give up their data");
    }
    isDamaged |= !outcome.isComplete();
    // A disk that returns errors may recover, and has the only data from which the range could be
    // read.
    wanted &= ~(outcome.failing() & ~reader.removedShards(stripe));
    if (wanted == 0) {
      throw new IOException(
          "segment "
              + segment()
              + " cannot be rebuilt, because a disk returns read errors; repair the disk, or run troupe check and delete the affected files");
    }
    int bytes = bytesAt(written);
    writer.write(written, bytes, buffers.at(written, bytes));
    written += bytes;
    return (long) bytes * stripe.code().dataShards();
  }

  private int bytesAt(long offset) {
    return (int) Math.min(Stripe.ROW, source.stripe().shardBytes() - offset);
  }

  /**
   * Returns the finished stripe. A range that could not be reconstructed still fails its checksum
   * in the new files.
   */
  Stripe stripe() {
    List<Stripe.Shard> shards = new ArrayList<>(source.stripe().shards());
    writer
        .targets()
        .forEach(
            (shard, file) -> {
              if ((wanted & (1 << shard)) != 0) {
                shards.set(shard, file);
              }
            });
    return source.stripe().withShards(shards, isDamaged || source.stripe().isDamaged());
  }
}
