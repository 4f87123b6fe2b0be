package io.troupe.osd.coding;

import io.troupe.actors.errors.Errno;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * A verified read of the same range of some shards of a stripe. If a wanted shard is bad or
 * unreachable, its range is reconstructed from the others. The constructor sends the first
 * requests, and {@link #finish} must follow before the buffers are reused. Not thread-safe.
 */
final class RowRead {
  /**
   * The outcome; sets of shards are bit sets.
   *
   * @param isComplete whether all wanted shards are in their buffers. Otherwise the rest holds what
   *     was read, or zeros
   * @param bad the shards that are missing or corrupt in this range
   * @param repairable the bad shards with a bad chunk that can be reconstructed
   * @param failing the shards whose disks return errors for a chunk that cannot be reconstructed
   * @param unreachable the shards that were needed and whose OSDs did not answer
   */
  record Outcome(boolean isComplete, int bad, int repairable, int failing, int unreachable) {}

  private record Request(int shard, int firstChunk, int belowChunk, CompletionStage<Void> reply) {}

  /**
   * What to read.
   *
   * @param offset a multiple of {@link Stripe#CHUNK}
   * @param bytes at most {@link Stripe#ROW}; the range ends with a chunk or with the shard
   * @param wanted the shards to return
   * @param avoided the shards that are probably bad, and are asked last
   */
  record Range(
      StripeIndex.Loaded of,
      long offset,
      int bytes,
      int wanted,
      int avoided,
      ShardClient.ReadMode mode) {}

  private final ShardClient client;
  private final Range range;
  private final Stripe stripe;
  private final boolean verifies;
  private final MemorySegment[] buffers;
  private final List<Request> inFlight = new ArrayList<>();

  /** For each chunk, the shards that match their checksums. */
  private final int[] good;

  /** For each chunk, the shards whose disks have returned an error. */
  private final int[] failed;

  private int asked;
  private int bad;
  private int unreachable;

  /**
   * Starts the read.
   *
   * @param memory a buffer for each shard of the stripe
   */
  RowRead(
      ShardClient client, Range range, List<MemorySegment> memory, Set<CodingSafetyRule> rules) {
    this.client = client;
    this.range = range;
    this.stripe = range.of().stripe();
    this.verifies = rules.contains(CodingSafetyRule.VERIFY_SHARDS);
    this.buffers =
        memory.stream()
            .map(buffer -> buffer.asSlice(0, range.bytes()))
            .toArray(MemorySegment[]::new);
    this.good = new int[Math.ceilDiv(range.bytes(), Stripe.CHUNK)];
    this.failed = new int[good.length];
    int usable = 0;
    for (int shard = 0; shard < buffers.length; shard++) {
      usable |= client.isReachable(stripe.shards().get(shard).osd()) ? 1 << shard : 0;
    }
    usable &= ~range.avoided();
    int first = range.wanted() & usable;
    // The lowest shards are the cheapest to reconstruct from.
    for (int rest = usable & ~first;
        (range.wanted() & ~usable) != 0
            && rest != 0
            && Integer.bitCount(first) < stripe.code().dataShards();
        rest &= rest - 1) {
      first |= Integer.lowestOneBit(rest);
    }
    ask(first);
  }

  private void ask(int shards) {
    for (int rest = shards & ~asked; rest != 0; rest &= rest - 1) {
      ask(Integer.numberOfTrailingZeros(rest), 0, good.length);
    }
    asked |= shards;
  }

  private void ask(int shard, int firstChunk, int belowChunk) {
    long offset = range.offset() + (long) firstChunk * Stripe.CHUNK;
    inFlight.add(
        new Request(
            shard,
            firstChunk,
            belowChunk,
            client.read(
                stripe.shards().get(shard),
                offset,
                chunks(shard, firstChunk, belowChunk),
                range.mode())));
  }

  /** One bad sector fails a whole request, but must not cost more than its chunk. */
  private void askFailedShardsByChunk() {
    for (int rest = failed[0]; rest != 0; rest &= rest - 1) {
      for (int chunk = 0; chunk < good.length; chunk++) {
        ask(Integer.numberOfTrailingZeros(rest), chunk, chunk + 1);
      }
    }
    Arrays.fill(failed, 0);
  }

  /** Waits for the replies, asks further shards if necessary, and reconstructs. */
  Outcome finish() {
    receive();
    if (!isComplete()) {
      ask(stripe.allShards());
      receive();
    }
    if (!isComplete() && good.length > 1) {
      askFailedShardsByChunk();
      receive();
    }
    int repairable = 0;
    int failing = 0;
    for (int chunk = 0; chunk < good.length; chunk++) {
      if (canReconstruct(good[chunk])) {
        repairable |= bad & ~good[chunk];
      } else {
        failing |= failed[chunk];
      }
      if (!hasWanted(good[chunk]) && canReconstruct(good[chunk])) {
        int at = chunk;
        Parity.reconstruct(
            stripe.code(),
            IntStream.range(0, buffers.length)
                .mapToObj(shard -> chunk(shard, at))
                .toArray(MemorySegment[]::new),
            good[chunk],
            range.wanted());
      }
    }
    return new Outcome(isComplete(), bad, repairable, failing, unreachable);
  }

  private void receive() {
    for (Request request : inFlight) {
      int bit = 1 << request.shard();
      try {
        Replies.await(request.reply());
        IntStream.range(request.firstChunk(), request.belowChunk())
            .forEach(chunk -> verify(request.shard(), chunk));
      } catch (IOException e) {
        chunks(request.shard(), request.firstChunk(), request.belowChunk()).fill((byte) 0);
        if (Replies.hasErrno(e, Errno.EIO)) {
          bad |= bit;
          IntStream.range(request.firstChunk(), request.belowChunk())
              .forEach(chunk -> failed[chunk] |= bit);
        } else if (Replies.hasErrno(e, Errno.ENOENT)) {
          bad |= bit;
        } else {
          unreachable |= bit;
        }
      }
    }
    inFlight.clear();
  }

  private void verify(int shard, int chunk) {
    long offset = range.offset() + (long) chunk * Stripe.CHUNK;
    if (!verifies || range.of().contents().matches(shard, offset, chunk(shard, chunk))) {
      good[chunk] |= 1 << shard;
    } else {
      bad |= 1 << shard;
    }
  }

  private MemorySegment chunk(int shard, int chunk) {
    return chunks(shard, chunk, chunk + 1);
  }

  private MemorySegment chunks(int shard, int first, int below) {
    int at = first * Stripe.CHUNK;
    return buffers[shard].asSlice(at, Math.min(below * Stripe.CHUNK, range.bytes()) - at);
  }

  private boolean isComplete() {
    return Arrays.stream(good).allMatch(shards -> hasWanted(shards) || canReconstruct(shards));
  }

  private boolean hasWanted(int shards) {
    return (range.wanted() & ~shards) == 0;
  }

  private boolean canReconstruct(int shards) {
    return Integer.bitCount(shards) >= stripe.code().dataShards();
  }
}
