package io.troupe.actors.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotSetTest {
  private static final SnapshotSet SET = new SnapshotSet(9, 7, List.of(2, 5));

  @ParameterizedTest
  @CsvSource({"1, 0, 2", "2, 2, 5", "4, 2, 5", "5, 5, 2147483647", "7, 5, 2147483647"})
  void findsTheNeighboursOfANumber(int number, int newestUpTo, int oldestAfter) {
    assertThat(SET.newestUpTo(number)).isEqualTo(newestUpTo);
    assertThat(SET.oldestAfter(number)).isEqualTo(oldestAfter);
    assertThat(SET.contains(number)).isEqualTo(number == newestUpTo);
  }

  @Test
  void survivesARoundTrip() {
    SnapshotSet full =
        new SnapshotSet(
            1L << 40,
            5_000,
            IntStream.rangeClosed(1, SnapshotInfo.MAX_PER_VOLUME).boxed().toList());
    for (SnapshotSet set : List.of(SnapshotSet.NONE, SET, full)) {
      assertThat(SnapshotSet.decode(ByteBuffer.wrap(set.encode()))).isEqualTo(set);
    }
  }

  @Test
  void refusesAnUnknownFormat() {
    assertThatThrownBy(() -> SnapshotSet.decode(ByteBuffer.wrap(SET.encode()).put(0, (byte) 2)))
        .hasMessageContaining("format 2");
  }
}
