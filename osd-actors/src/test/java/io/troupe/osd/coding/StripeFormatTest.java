package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.group.ReplicationGroupSettings;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class StripeFormatTest {
  private static final ErasureCode CODE = new ErasureCode(2, 1);

  @Test
  void aStripeKeepsItsEncoding() {
    Stripe stripe =
        new Stripe(
            9,
            CODE,
            0x11,
            0x22,
            IntStream.range(1, 4)
                .mapToObj(i -> new Stripe.Shard(new NodeId(new UUID(-1, i)), 0x10 + i))
                .toList(),
            0x33,
            true);
    String encoded =
        "01020101"
            + "00000011"
            + "00000022"
            + "0000000000000033"
            + "ffffffffffffffff000000000000000100000011"
            + "ffffffffffffffff000000000000000200000012"
            + "ffffffffffffffff000000000000000300000013";

    assertThat(HexFormat.of().formatHex(stripe.encode())).isEqualTo(encoded);
    assertThat(Stripe.decode(9, HexFormat.of().parseHex(encoded))).isEqualTo(stripe);
  }

  @Test
  void refusesAnUnknownFormat() {
    assertThatThrownBy(() -> Stripe.decode(9, new byte[] {2}))
        .hasMessageContaining("unsupported format 2");
  }

  @Test
  void contentsKeepTheirEncoding() {
    StripeContents contents = new StripeContents(CODE, BitSet.valueOf(new long[] {0, 5}));
    byte[] block = new byte[Stripe.BLOCK];
    contents.addChecksums(0, 0, MemorySegment.ofArray(block));
    block[7] = 1;
    contents.addChecksums(2, 0, MemorySegment.ofArray(block));

    assertThat(HexFormat.of().formatHex(contents.encode()))
        .isEqualTo(
            "00000002"
                + "0000000000000000"
                + "0000000000000005"
                + checksum(new byte[Stripe.BLOCK], 1)
                + "00000000"
                + checksum(block, 0));
  }

  private static String checksum(byte[] block, int isZeros) {
    CRC32C crc = new CRC32C();
    crc.update(block);
    crc.update(isZeros);
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  @Test
  void theLargestContentsFitIntoAProposal() {
    BitSet all = new BitSet();
    all.set(0, (int) (CodedDisk.MAX_SEGMENT_BYTES / Stripe.BLOCK));

    assertThat(new StripeContents(new ErasureCode(2, 2), all).encode().length)
        .isLessThan(ReplicationGroupSettings.MAX_CONTENT_BYTES / 2);
  }

  @Property(tries = 300)
  void blocksAreLaidEndToEnd(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ErasureCode code = new ErasureCode(random.nextInt(2, 17), random.nextInt(1, 3));
    BitSet blocks = new BitSet();
    for (int i = random.nextInt(8); i >= 0; i--) {
      int first = random.nextInt(300);
      blocks.set(first, first + 1 + random.nextInt(70));
    }
    int first = random.nextInt(200);
    int count = random.nextInt(200);
    int shardBlocks = Math.ceilDiv(blocks.cardinality(), code.dataShards());
    List<Integer> order = blocks.stream().boxed().toList();

    StripeContents contents =
        StripeContents.decode(code, new StripeContents(code, blocks).encode());

    List<Integer> found = new ArrayList<>();
    for (StripeContents.Piece piece : contents.locate(first, count)) {
      assertThat(piece.blockInShard() + piece.blocks()).isLessThanOrEqualTo(shardBlocks);
      for (int i = 0; i < piece.blocks(); i++) {
        assertThat(order.get(piece.shard() * shardBlocks + piece.blockInShard() + i))
            .isEqualTo(piece.block() + i);
        found.add(piece.block() + i);
      }
    }
    assertThat(found)
        .isEqualTo(order.stream().filter(b -> b >= first && b < first + count).toList());
    for (int shard = 0; shard < code.dataShards(); shard++) {
      assertThat(contents.firstBlockOf(shard))
          .isEqualTo(
              shard * shardBlocks < order.size()
                  ? order.get(shard * shardBlocks)
                  : blocks.length());
    }
  }
}
