package io.troupe.osd.coding;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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
   * @param unreachable the shards that were needed and whose OSDs did not answer
   */
  record Outcome(boolean isComplete, int bad, int unreachable) {}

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
  private final Map<Integer, CompletionStage<Void>> inFlight = new TreeMap<>();

  /** For each chunk, the shards that match their checksums. */
  private final int[] good;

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
      int shard = Integer.numberOfTrailingZeros(rest);
      inFlight.put(
          shard,
          client.read(stripe.shards().get(shard), range.offset(), buffers[shard], range.mode()));
    }
    asked |= shards;
  }

  /** Waits for the replies, asks further shards if necessary, and reconstructs. */
  Outcome finish() {
    receive();
    if (!isComplete()) {
      ask(stripe.allShards());
      receive();
    }
    for (int chunk = 0; chunk < good.length; chunk++) {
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
    return new Outcome(isComplete(), bad, unreachable);
  }

  private void receive() {
    inFlight.forEach(
        (shard, reply) -> {
          try {
            Replies.await(reply);
            verify(shard);
          } catch (IOException e) {
            buffers[shard].fill((byte) 0);
            bad |= Replies.isBadShard(e) ? 1 << shard : 0;
            unreachable |= Replies.isBadShard(e) ? 0 : 1 << shard;
          }
        });
    inFlight.clear();
  }

  private void verify(int shard) {
    for (int chunk = 0; chunk < good.length; chunk++) {
      if (!verifies
          || range
              .of()
              .contents()
              .matches(shard, range.offset() + (long) chunk * Stripe.CHUNK, chunk(shard, chunk))) {
        good[chunk] |= 1 << shard;
      } else {
        bad |= 1 << shard;
      }
    }
  }

  private MemorySegment chunk(int shard, int chunk) {
    int at = chunk * Stripe.CHUNK;
    return buffers[shard].asSlice(at, Math.min(Stripe.CHUNK, range.bytes() - at));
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
