package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class BlockBitsTest {
  private static Ranges range(int segment, int first, int blocks) {
    Ranges one = new Ranges();
    one.add(((long) segment << 32) + first, ((long) segment << 32) + first + blocks);
    return one;
  }

  @Property(tries = 50)
  void knowsWhatRangesKnow(@ForAll long seed) {
    Random random = new Random(seed);
    BlockBits bits = new BlockBits();
    Ranges all = range(1, 0, 10_000);
    all.addAll(range(2, 0, 10_000));
    Ranges absent = new Ranges();
    absent.addAll(all);

    for (int i = random.nextInt(6 * BlockBits.MOST_RANGES); i > 0; i--) {
      Ranges one = range(1 + random.nextInt(2), random.nextInt(9_000), 1 + random.nextInt(5));
      bits.addAll(one);
      absent.removeAll(one);
    }

    assertThat(bits.absent(all)).hasToString(absent.toString());
  }

  @Test
  void forgetsWhatFindsNoRoomUntilSegmentsHaveGone() {
    BlockBits bits = new BlockBits();
    int last = 3 * BlockBits.MOST_SCATTERED;
    for (int segment = 1; segment <= last; segment++) {
      for (int i = 0; i <= BlockBits.MOST_RANGES; i++) {
        bits.addAll(range(segment, 2 * i, 1));
      }
    }
    assertThat(bits.absent(range(1, 0, 1)).isEmpty()).isTrue();
    assertThat(bits.absent(range(last, 0, 1)).isEmpty()).isFalse();

    bits.retain(segment -> false);
    bits.addAll(range(last, 0, 1));

    assertThat(bits.absent(range(last, 0, 1)).isEmpty()).isTrue();
  }
}
