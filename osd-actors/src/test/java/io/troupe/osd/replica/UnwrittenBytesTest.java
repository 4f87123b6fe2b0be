package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class UnwrittenBytesTest {
  private static final int FILE_BYTES = 20_000;

  @Property(tries = 300)
  void neverNamesAWrittenByte(@ForAll long seed) {
    Random random = new Random(seed);
    UnwrittenBytes unwritten = UnwrittenBytes.ofNewFile();
    BitSet written = new BitSet();
    for (int step = 0; step < 40; step++) {
      int begin = random.nextInt(Math.min(FILE_BYTES, written.length() + 2_000));
      if (random.nextInt(8) == 0) {
        unwritten.truncated(begin);
        written.clear(begin, 2 * FILE_BYTES);
      } else {
        int end = begin + 1 + random.nextInt(1_000);
        unwritten.written(begin, end);
        written.set(begin, end);
      }
      unwritten = reloaded(unwritten);

      for (int from = written.nextSetBit(0); from >= 0; ) {
        int end = written.nextClearBit(from);
        assertThat(unwritten.first(from)).isGreaterThanOrEqualTo(end);
        from = written.nextSetBit(end);
      }
    }
  }

  @Test
  void remembersAGapInsideABlockUntilItIsFilled() {
    UnwrittenBytes unwritten = UnwrittenBytes.ofNewFile();
    unwritten.written(0, 3_000);
    unwritten.written(3_500, 3_505);
    assertThat(reloaded(unwritten).first(0)).isEqualTo(3_000);

    unwritten.written(3_000, 3_500);
    assertThat(reloaded(unwritten).first(0)).isEqualTo(3_505);
  }

  @Test
  void remembersTheRestOfAHoleThatAWriteFillsInPart() {
    UnwrittenBytes unwritten = UnwrittenBytes.ofNewFile();
    unwritten.written(8_192, 9_000);

    unwritten.blockAllocated(3_000);
    unwritten.written(3_000, 4_096);

    assertThat(unwritten.first(0)).isZero();
    assertThat(unwritten.first(3_000)).isEqualTo(9_000);
  }

  private static UnwrittenBytes reloaded(UnwrittenBytes unwritten) {
    ByteBuffer stored = ByteBuffer.allocate(unwritten.encodedBytes());
    unwritten.encode(stored);
    return UnwrittenBytes.decode(stored.flip());
  }
}
