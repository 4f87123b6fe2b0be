package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.osd.coding.Stripe;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Computes from the durable state of the disks how many OSDs each block can lose. It parses the
 * records and checks the parity itself.
 */
final class SimRedundancyChecker {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /**
   * A stripe.
   *
   * @param blocks the blocks of the segment that it has
   * @param contents the right data of each shard
   */
  record Layout(int dataShards, List<Stripe.Shard> shards, BitSet blocks, List<byte[]> contents) {
    int shardBlocks() {
      return Math.ceilDiv(blocks.cardinality(), dataShards);
    }
  }

  /** Receives a block that the index refers to. */
  interface BlockVisitor {
    void block(int segment, int block, Predicate<MemorySegment> isIntact);
  }

  private final SimShardClient client;
  private final Map<Integer, List<byte[]>> contentsByGeneration = new HashMap<>();

  SimRedundancyChecker(SimShardClient client) {
    this.client = client;
  }

  static void forEachBlock(SimIndexRecordStore records, BlockVisitor visitor) {
    for (ReferencedBlockIndex.Entry object :
        new ReferencedBlockIndex(records).scan(new byte[0], Integer.MAX_VALUE)) {
      BlockMap map = BlockMap.decode(object.value());
      IntStream.range(0, map.blocks())
          .forEach(
              b -> {
                if (map.isLost(b)) {
                  throw new AssertionError("a block is marked as lost");
                }
                if (map.isStored(b)) {
                  visitor.block(
                      BlockMap.segmentOf(map.location(b)),
                      BlockMap.blockOf(map.location(b)),
                      bytes -> map.verify(b, bytes) == BlockMap.Match.YES);
                }
              });
    }
  }

  /** Returns the stripes by segment. */
  Map<Integer, Layout> stripes(SimIndexRecordStore records) {
    Map<Integer, Layout> stripes = new TreeMap<>();
    Index index = records.index(ReferencedBlockIndex.STRIPES);
    try (Cursor cursor = records.cursor(index, KeyRange.between(new byte[] {1}, new byte[] {2}))) {
      while (cursor.next()) {
        int segment = ByteBuffer.wrap(cursor.key()).getInt(1);
        ByteBuffer record = ByteBuffer.wrap(cursor.value());
        int dataShards = record.get(1);
        int generation = record.getInt(4);
        List<Stripe.Shard> shards = new ArrayList<>();
        for (record.position(20); record.hasRemaining(); ) {
          shards.add(
              new Stripe.Shard(
                  new NodeId(new UUID(record.getLong(), record.getLong())), record.getInt()));
        }
        byte[] key =
            ByteBuffer.allocate(9).put((byte) 2).putInt(segment).putInt(generation).array();
        ByteBuffer bitmap = ByteBuffer.wrap(records.get(index, key).orElseThrow());
        int words = bitmap.getInt();
        List<byte[]> contents =
            contentsByGeneration.computeIfAbsent(
                generation, first -> verifiedContents(first, dataShards, shards.size()));
        stripes.put(
            segment,
            new Layout(
                dataShards, shards, BitSet.valueOf(bitmap.asLongBuffer().limit(words)), contents));
      }
    }
    return stripes;
  }

  private List<byte[]> verifiedContents(int firstFile, int dataShards, int shards) {
    List<byte[]> contents =
        IntStream.range(firstFile, firstFile + shards).mapToObj(client::sent).toList();
    for (int shard = dataShards; shard < shards; shard++) {
      assertThat(
              Arrays.mismatch(
                  contents.get(shard),
                  BytewiseParity.of(contents.subList(0, dataShards), shard - dataShards)))
          .as("the first wrong byte of parity")
          .isNegative();
    }
    return contents;
  }

  /**
   * Fails unless each block survives the loss of any that many OSDs.
   *
   * @param copies the disks of the set's members
   */
  void requireTolerance(int losses, SimIndexRecordStore records, List<SimSegmentDisk> copies) {
    Map<Integer, Layout> stripes = stripes(records);
    forEachBlock(
        records,
        (segment, block, isIntact) -> {
          Layout stripe = stripes.get(segment);
          long tolerance =
              stripe == null
                  ? copies.stream()
                          .filter(
                              disk -> disk.stableBlock(segment, block).filter(isIntact).isPresent())
                          .count()
                      - 1
                  : tolerance(stripe, block, isIntact);
          if (tolerance < losses) {
            throw new AssertionError(
                "block %d of %s %d survives %d losses instead of %d"
                    .formatted(
                        block, stripe == null ? "segment" : "stripe", segment, tolerance, losses));
          }
        });
  }

  /** Returns a negative number if the block is lost already. */
  private int tolerance(Layout stripe, int block, Predicate<MemorySegment> isIntact) {
    int rank = stripe.blocks().get(0, block).cardinality();
    int row = rank % stripe.shardBlocks();
    if (!stripe.blocks().get(block)
        || !isIntact.test(content(stripe, rank / stripe.shardBlocks(), row))) {
      return -1;
    }
    Map<NodeId, Integer> good = new HashMap<>();
    for (int i = 0; i < stripe.shards().size(); i++) {
      Stripe.Shard shard = stripe.shards().get(i);
      SimShardOsd osd = client.osd(shard.osd());
      MemorySegment right = content(stripe, i, row);
      if (!osd.hasBadSector(shard.file(), row)
          && osd.disk()
              .stableBlock(shard.file(), row)
              .filter(is -> is.mismatch(right) < 0)
              .isPresent()) {
        good.merge(shard.osd(), 1, Integer::sum);
      }
    }
    // The worst case loses the OSDs with the most shards first.
    List<Integer> counts = good.values().stream().sorted(Comparator.reverseOrder()).toList();
    int left = counts.stream().mapToInt(count -> count).sum();
    int losses = -1;
    while (left >= stripe.dataShards()) {
      left -= counts.get(++losses);
    }
    return losses;
  }

  private static MemorySegment content(Layout stripe, int shard, int row) {
    return MemorySegment.ofArray(stripe.contents().get(shard)).asSlice((long) row * BLOCK, BLOCK);
  }

  /** Fails if a file belongs to no stripe, or if a quarter of a stripe is dead. */
  void requireNoWaste(SimIndexRecordStore records) {
    Map<Integer, Layout> stripes = stripes(records);
    assertThat(client.files())
        .containsExactlyInAnyOrderElementsOf(
            stripes.values().stream().flatMap(stripe -> stripe.shards().stream()).toList());
    assertThat(records.size(ReferencedBlockIndex.STRIPES))
        .as("records")
        .isEqualTo(1 + 2 * stripes.size());
    Map<Integer, Integer> live = new HashMap<>();
    forEachBlock(records, (segment, block, isIntact) -> live.merge(segment, 1, Integer::sum));
    stripes.forEach(
        (segment, stripe) ->
            assertThat(4 * live.getOrDefault(segment, 0))
                .as("four times the live blocks of stripe %d", segment)
                .isGreaterThan(3 * stripe.blocks().cardinality()));
  }

  /** Returns the segment of each referenced block that is not coded. */
  List<Integer> uncoded(SimIndexRecordStore records) {
    List<Integer> segments = new ArrayList<>();
    forEachBlock(records, (segment, block, isIntact) -> segments.add(segment));
    segments.removeAll(stripes(records).keySet());
    return segments;
  }
}
