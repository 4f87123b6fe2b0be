package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.ReplicaUnreachableException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads blocks of coded segments for clients. Blocks that a stripe does not have read as zeros,
 * like freed ones. Thread-safe.
 */
record StripeReader(
    StripeIndex index,
    ShardClient client,
    ShardBufferPool pool,
    ShardFaults faults,
    Set<CodingSafetyRule> rules) {
  private enum DirectRead {
    DONE,
    LATE,
    FAILED
  }

  /**
   * Reads the data shards without verifying them, which the caller does with the index's checksums.
   */
  void read(StripeIndex.Loaded stripe, long offset, MemorySegment into) throws IOException {
    for (StripeContents.Piece piece : locate(stripe, offset, into)) {
      MemorySegment target = target(piece, offset, into);
      DirectRead direct = readDirectly(stripe.stripe(), piece, target, true);
      try {
        if (direct != DirectRead.DONE) {
          readVerified(stripe, piece, target, (1 << piece.shard()) | slowShards(stripe.stripe()));
        }
      } catch (IOException e) {
        // A slow shard may have good blocks in a chunk that cannot be reconstructed.
        if (direct != DirectRead.LATE
            || readDirectly(stripe.stripe(), piece, target, false) != DirectRead.DONE) {
          throw e;
        }
      }
    }
  }

  /**
   * Reads blocks that have failed their checksums, from the segment's current stripe.
   *
   * @throws ReplicaUnreachableException if an unreachable OSD may have what is missing
   */
  void readVerified(int segment, long offset, MemorySegment into) throws IOException {
    StripeIndex.Loaded stripe =
        index
            .load(segment)
            .orElseThrow(() -> new IOException("segment " + segment + " is not coded"));
    for (StripeContents.Piece piece : locate(stripe, offset, into)) {
      readVerified(stripe, piece, target(piece, offset, into), 0);
    }
  }

  /** Also zeroes the buffer if the stripe lacks some of the blocks. */
  private static List<StripeContents.Piece> locate(
      StripeIndex.Loaded stripe, long offset, MemorySegment into) {
    List<StripeContents.Piece> pieces =
        stripe
            .contents()
            .locate((int) (offset / Stripe.BLOCK), (int) (into.byteSize() / Stripe.BLOCK));
    if (pieces.stream().mapToLong(StripeContents.Piece::bytes).sum() < into.byteSize()) {
      into.fill((byte) 0);
    }
    return pieces;
  }

  private static MemorySegment target(StripeContents.Piece piece, long offset, MemorySegment into) {
    return into.asSlice((long) piece.block() * Stripe.BLOCK - offset, piece.bytes());
  }

  /** Whether a read of this shard is likely to succeed. */
  boolean isUsable(Stripe.Shard shard) {
    return client.isReachable(shard.osd()) && !faults.isBad(shard);
  }

  /** Returns the shards on slow OSDs, as a bit set. */
  private int slowShards(Stripe stripe) {
    int shards = 0;
    for (int i = 0; i < stripe.shards().size(); i++) {
      shards |= client.slowOsds().isSuspect(stripe.shards().get(i).osd()) ? 1 << i : 0;
    }
    return shards;
  }

  /** If the other OSDs are slow too, a reconstruction would only add to their load. */
  private boolean canBypass(Stripe stripe, Stripe.Shard shard) {
    return stripe.shards().stream()
            .filter(
                other ->
                    !other.equals(shard)
                        && isUsable(other)
                        && !client.slowOsds().isSuspect(other.osd()))
            .count()
        >= stripe.code().dataShards();
  }

  private DirectRead readDirectly(
      Stripe stripe, StripeContents.Piece piece, MemorySegment target, boolean mayBypass) {
    Stripe.Shard shard = stripe.shards().get(piece.shard());
    // Most of a corrupt shard is good, even in chunks that cannot be reconstructed.
    if (!client.isReachable(shard.osd()) || faults.isMissing(shard)) {
      return DirectRead.FAILED;
    }
    if (mayBypass && !client.slowOsds().tryRead(shard.osd()) && canBypass(stripe, shard)) {
      return DirectRead.LATE;
    }
    // The caller's memory may be confined to its thread.
    try (ShardBufferPool.Lease lease = pool.take(1)) {
      for (int at = 0; at < piece.bytes(); at += Stripe.ROW) {
        MemorySegment buffer =
            lease.buffers().getFirst().asSlice(0, Math.min(Stripe.ROW, piece.bytes() - at));
        CompletionStage<Void> reply =
            client.read(shard, piece.offsetInShard() + at, buffer, ShardClient.ReadMode.FOREGROUND);
        if (Replies.endsWithin(reply, client.lateAfter(shard.osd()))) {
          client.slowOsds().onTime(shard.osd());
        } else {
          client.slowOsds().onLate(shard.osd());
          if (mayBypass && canBypass(stripe, shard)) {
            lease.abandon();
            return DirectRead.LATE;
          }
        }
        Replies.await(reply);
        target.asSlice(at).copyFrom(buffer);
      }
      return DirectRead.DONE;
    } catch (IOException e) {
      return DirectRead.FAILED; // the verified read finds the cause
    }
  }

  private void readVerified(
      StripeIndex.Loaded stripe, StripeContents.Piece piece, MemorySegment target, int avoided)
      throws IOException {
    long from = piece.offsetInShard();
    long to = from + piece.bytes();
    try (ShardBufferPool.Lease lease = pool.take(stripe.stripe().code().shards())) {
      for (RowRead.Range row :
          rows(stripe, piece, 1 << piece.shard(), avoided, ShardClient.ReadMode.FOREGROUND)) {
        requireComplete(stripe.stripe(), read(row, lease));
        long start = Math.max(from, row.offset());
        MemorySegment.copy(
            lease.buffers().get(piece.shard()),
            start - row.offset(),
            target,
            start - from,
            Math.min(to, row.offset() + row.bytes()) - start);
      }
    }
  }

  /** Returns the ranges of whole chunks that cover a piece. */
  List<RowRead.Range> rows(
      StripeIndex.Loaded stripe,
      StripeContents.Piece piece,
      int wanted,
      int avoided,
      ShardClient.ReadMode mode) {
    long end =
        Math.min(
            stripe.stripe().shardBytes(),
            Math.ceilDiv(piece.offsetInShard() + piece.bytes(), Stripe.CHUNK) * Stripe.CHUNK);
    List<RowRead.Range> rows = new ArrayList<>(1);
    for (long at = piece.offsetInShard() / Stripe.CHUNK * Stripe.CHUNK;
        at < end;
        at += Stripe.ROW) {
      rows.add(
          new RowRead.Range(
              stripe,
              at,
              (int) Math.min(Stripe.ROW, end - at),
              wanted,
              avoided | faults.missingIn(stripe.stripe()),
              mode));
    }
    return rows;
  }

  private RowRead.Outcome read(RowRead.Range row, ShardBufferPool.Lease lease) {
    RowRead.Outcome outcome = new RowRead(client, row, lease.buffers(), rules).finish();
    var unused = faults.add(row.of().stripe(), outcome);
    return outcome;
  }

  /** Fails unless the wanted shards were read or reconstructed. */
  void requireComplete(Stripe stripe, RowRead.Outcome outcome) throws IOException {
    if (outcome.isComplete()) {
      return;
    }
    IOException failure =
        new IOException(
            "segment "
                + stripe.segment()
                + " has fewer than "
                + stripe.code().dataShards()
                + " readable shards");
    boolean wasReplaced =
        index.get(stripe.segment()).filter(now -> now.shards().equals(stripe.shards())).isEmpty();
    if (wasReplaced || outcome.unreachable() != 0) {
      throw new ReplicaUnreachableException(
          !wasReplaced && (outcome.unreachable() & ~removedShards(stripe)) == 0, failure);
    }
    throw failure;
  }

  /** Returns the shards whose OSDs are decommissioned, as a bit set. */
  int removedShards(Stripe stripe) {
    Set<NodeId> removed =
        client.hosts().stream()
            .filter(host -> host.state() == ShardHost.State.REMOVED)
            .map(ShardHost::osd)
            .collect(Collectors.toSet());
    return IntStream.range(0, stripe.shards().size())
        .filter(shard -> removed.contains(stripe.shards().get(shard).osd()))
        .map(shard -> 1 << shard)
        .sum();
  }
}
