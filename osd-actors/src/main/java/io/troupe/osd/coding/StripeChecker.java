package io.troupe.osd.coding;

import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaUnreachableException;
import io.troupe.osd.store.SegmentDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Verifies the data and the parity of one object's coded blocks on their disks. The coder then
 * rebuilds the bad shards.
 */
record StripeChecker(StripeReader reader) {
  /** A range of a shard. Scattered blocks of an object often share one. */
  private record Checked(int shard, long offset, int bytes, int generation) {}

  SegmentDisk.CodedCheck check(ReferencedBlockIndex.Entry object) {
    List<RowRead.Range> rows = new ArrayList<>();
    Set<Checked> seen = new HashSet<>();
    object.forEachRun(
        (from, below) ->
            reader
                .index()
                .load((int) (from >>> Integer.SIZE))
                .ifPresent(
                    stripe -> {
                      int parity =
                          stripe.stripe().allShards() & -(1 << stripe.stripe().code().dataShards());
                      for (StripeContents.Piece piece :
                          stripe.contents().locate((int) from, (int) (below - from))) {
                        reader
                            .rows(
                                stripe,
                                piece,
                                parity | (1 << piece.shard()),
                                0,
                                ShardClient.ReadMode.BACKGROUND)
                            .stream()
                            .filter(
                                row ->
                                    seen.add(
                                        new Checked(
                                            piece.shard(),
                                            row.offset(),
                                            row.bytes(),
                                            stripe.stripe().generation())))
                            .forEach(rows::add);
                      }
                    }));
    return rows.stream()
        .map(this::check)
        .max(Comparator.naturalOrder())
        .orElse(SegmentDisk.CodedCheck.INTACT);
  }

  private SegmentDisk.CodedCheck check(RowRead.Range row) {
    Stripe stripe = row.of().stripe();
    try (ShardBufferPool.Lease lease = reader.pool().take(stripe.code().shards())) {
      RowRead.Outcome outcome =
          new RowRead(reader.client(), row, lease.buffers(), reader.rules()).finish();
      reader.requireComplete(stripe, outcome);
      if (reader.faults().add(stripe, outcome) > 0) {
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
}
