package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PacedCopyTest {
  private static final MemorySegment MIB = MemorySegment.ofArray(new byte[1 << 20]);

  /** Bursts of 64 MiB, and no rests. */
  private final HealingPace pace = HealingPace.unbounded();

  /** How many MiB each sync was about. */
  private final List<Integer> synced = new ArrayList<>();

  private final Filling.Copy losesTheFirst =
      new Filling.Copy() {
        private int taken;

        @Override
        public void take(int segment, long offset, MemorySegment blocks) {
          taken++;
        }

        @Override
        public boolean sync() {
          synced.add(taken);
          taken = 0;
          return synced.size() > 1;
        }
      };

  private static void give(Filling.Copy copy, int mib) throws IOException {
    for (int i = 0; i < mib; i++) {
      copy.take(1, i * MIB.byteSize(), MIB);
    }
  }

  @Test
  void tellsOfAnyBurstThatWasLost() throws IOException {
    PacedCopy copy = new PacedCopy(losesTheFirst, pace, () -> true);

    give(copy, 130);

    assertThat(copy.sync()).isFalse();
    assertThat(synced).containsExactly(64, 64, 2);
    give(copy, 1);
    assertThat(copy.sync()).isTrue();
  }

  @Test
  void hasNoBurstsWhileSomebodyWaitsForTheEnd() throws IOException {
    give(new PacedCopy(losesTheFirst, pace, () -> false), 130);

    assertThat(synced).isEmpty();
  }
}
