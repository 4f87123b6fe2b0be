package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Callers block on an empty pool, so no buffer may leak. */
@Timeout(60)
final class BuffersTest {
  private static final int MOST = 4;

  private final Buffers buffers = new Buffers(MOST);

  private static MemorySegment closed() {
    try (Arena arena = Arena.ofConfined()) {
      return arena.allocate(4096);
    }
  }

  @Test
  void whatCannotBeCopiedTakesNoMemory() {
    MemorySegment closed = closed();
    for (int i = 0; i <= MOST; i++) {
      assertThatThrownBy(() -> buffers.copy(closed, 1)).isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> Bundle.begin(buffers, 0, closed))
          .isInstanceOf(IllegalStateException.class);
    }

    assertThat(buffers.spare()).isPresent();
  }

  @Test
  void aBundleLeavesHalfOfItToOthers() {
    MemorySegment block = MemorySegment.ofArray(new byte[4096]);
    for (int i = 0; i < MOST / 2; i++) {
      assertThat(Bundle.begin(buffers, 0, block)).isPresent();
    }

    assertThat(Bundle.begin(buffers, 0, block)).isEmpty();
    buffers.copy(block, 1).release();
  }
}
