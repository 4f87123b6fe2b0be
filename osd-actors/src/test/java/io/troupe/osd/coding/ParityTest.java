package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.osd.store.BytewiseParity;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ParityTest {
  /** Two whole batches, and part of a third. */
  private static final int BYTES = 2 * 4096 + 1032;

  static Stream<ErasureCode> codes() {
    return IntStream.rangeClosed(2, ErasureCode.MAX_DATA_SHARDS)
        .boxed()
        .flatMap(k -> Stream.of(new ErasureCode(k, 1), new ErasureCode(k, 2)));
  }

  @ParameterizedTest
  @MethodSource("codes")
  void encodesAsTheDefinitionSays(ErasureCode code) {
    List<byte[]> right = stripe(code);
    MemorySegment[] shards = withGarbage(right, -1 << code.dataShards());

    Parity.encode(code, shards);

    assertEqual(right, shards, -1);
  }

  @ParameterizedTest
  @MethodSource("codes")
  void reconstructsAfterEveryLoss(ErasureCode code) {
    List<byte[]> right = stripe(code);
    int all = (1 << code.shards()) - 1;
    for (int lost :
        IntStream.rangeClosed(0, all)
            .filter(bits -> Integer.bitCount(bits) <= code.parityShards())
            .toArray()) {
      for (int wanted : new int[] {lost, Integer.lowestOneBit(lost), Integer.highestOneBit(lost)}) {
        MemorySegment[] shards = withGarbage(right, lost);

        Parity.reconstruct(code, shards, all & ~lost, wanted);

        assertEqual(right, shards, wanted | ~lost);
      }
    }
  }

  private static List<byte[]> stripe(ErasureCode code) {
    SplittableRandom random = new SplittableRandom(code.dataShards());
    List<byte[]> data = Stream.generate(() -> new byte[BYTES]).limit(code.dataShards()).toList();
    data.forEach(random::nextBytes);
    return Stream.concat(
            data.stream(),
            IntStream.range(0, code.parityShards())
                .mapToObj(index -> BytewiseParity.of(data, index)))
        .toList();
  }

  private static MemorySegment[] withGarbage(List<byte[]> right, int lost) {
    MemorySegment[] shards =
        right.stream()
            .map(bytes -> MemorySegment.ofArray(bytes.clone()))
            .toArray(MemorySegment[]::new);
    IntStream.range(0, shards.length)
        .filter(i -> (lost & (1 << i)) != 0)
        .forEach(i -> shards[i].fill((byte) 0x5a));
    return shards;
  }

  private static void assertEqual(List<byte[]> right, MemorySegment[] shards, int which) {
    IntStream.range(0, shards.length)
        .filter(i -> (which & (1 << i)) != 0)
        .forEach(
            i ->
                assertThat(shards[i].mismatch(MemorySegment.ofArray(right.get(i))))
                    .as("shard %d", i)
                    .isNegative());
  }
}
