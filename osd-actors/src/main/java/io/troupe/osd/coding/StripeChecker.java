package io.troupe.osd.coding;

import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaUnreachableException;
import io.troupe.osd.store.SegmentDisk;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Verifies the data and the parity of one object's coded blocks on their disks. The coder then
 * rebuilds the bad shards.
 */
record StripeChecker(StripeReader reader) {
  /** A range of a data shard. Scattered blocks of an object often share one. */
  private record Key(int generation, int shard, long offset, int bytes) {}

  /** A range to read, and the object's blocks that overlap it. */
  private record Row(RowRead.Range range, List<StripeContents.Piece> pieces) {}

  SegmentDisk.CodedCheck check(ReferencedBlockIndex.Entry object) {
    Map<Key, Row> rows = new LinkedHashMap<>();
    object.forEachRun(
        (from, below) ->
            reader
                .index()
                .load(CodingSchedule.segmentOf(from))
                .ifPresent(
                    stripe ->
                        stripe
                            .contents()
                            .locate((int) from, (int) (below - from))
                            .forEach(piece -> add(stripe, piece, rows))));
    return rows.values().stream()
        .map(row -> check(row, object))
        .max(Comparator.naturalOrder())
        .orElse(SegmentDisk.CodedCheck.INTACT);
  }

  private void add(StripeIndex.Loaded loaded, StripeContents.Piece piece, Map<Key, Row> rows) {
    Stripe stripe = loaded.stripe();
    int parity = stripe.allShards() & -(1 << stripe.code().dataShards());
    for (RowRead.Range range :
        reader.rows(
            loaded, piece, parity | (1 << piece.shard()), 0, ShardClient.ReadMode.BACKGROUND)) {
      rows.computeIfAbsent(
              new Key(stripe.generation(), piece.shard(), range.offset(), range.bytes()),
              key -> new Row(range, new ArrayList<>()))
          .pieces()
          .add(piece);
    }
  }

  private SegmentDisk.CodedCheck check(Row row, ReferencedBlockIndex.Entry object) {
    Stripe stripe = row.range().of().stripe();
    try (ShardBufferPool.Lease lease = reader.pool().take(stripe.code().shards())) {
      RowRead.Outcome outcome =
          new RowRead(reader.client(), row.range(), lease.buffers(), reader.rules()).finish();
      boolean hasNewFault = reader.faults().add(stripe, outcome) > 0;
      if (!outcome.isComplete() && hasIntactBlocks(row, lease.buffers(), object)) {
        return SegmentDisk.CodedCheck.DEGRADED;
      }
      reader.requireComplete(stripe, outcome);
      if (hasNewFault) {
        return SegmentDisk.CodedCheck.REPAIRED;
      }
      return stripe.shards().stream().allMatch(reader::isUsable)
          ? SegmentDisk.CodedCheck.INTACT
          : SegmentDisk.CodedCheck.DEGRADED;
    } catch (ReplicaUnreachableException e) {
      return e.isDeclaredLost() ? SegmentDisk.CodedCheck.DAMAGED : SegmentDisk.CodedCheck.UNDECIDED;
    } catch (IOException e) {
      return SegmentDisk.CodedCheck.DAMAGED;
    }
  }

  /**
   * Whether the object's own blocks were read, although the range as a whole could not be
   * reconstructed.
   */
  private static boolean hasIntactBlocks(
      Row row, List<MemorySegment> buffers, ReferencedBlockIndex.Entry object) {
    LiveBlocks live = new LiveBlocks();
    object.forEachBlock(
        (segment, block, checksum, onlyLooksLikeZeros) -> {
          if (segment == row.range().of().stripe().segment()) {
            live.add(block, checksum, onlyLooksLikeZeros);
          }
        });
    for (StripeContents.Piece piece : row.pieces()) {
      for (int i = 0; i < piece.blocks(); i++) {
        long at = piece.offsetInShard() + (long) i * Stripe.BLOCK - row.range().offset();
        if (at >= 0
            && at < row.range().bytes()
            && !live.matches(
                piece.block() + i, buffers.get(piece.shard()).asSlice(at, Stripe.BLOCK))) {
          return false;
        }
      }
    }
    return true;
  }
}
