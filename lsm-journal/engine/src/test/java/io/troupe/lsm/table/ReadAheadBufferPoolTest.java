package io.troupe.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadAheadBufferPoolTest {

  private static final int BUFFERS = 4;

  /** Otherwise writers would wait for memory held by idle buffers. */
  @Test
  void dropsIdleBuffersUnderMemoryPressure() {
    var budget = new LsmNativeMemoryBudget(BUFFERS * ReadAheadBufferPool.BUFFER_BYTES);
    var buffers = new ReadAheadBufferPool(budget);
    List<ByteBuffer> taken = new ArrayList<>();
    for (ByteBuffer b = buffers.acquire(); b != null; b = buffers.acquire()) {
      taken.add(b);
    }
    assertThat(taken).hasSize(BUFFERS);
    taken.forEach(buffers::release);
    assertThat(buffers.acquire()).as("used again").isIn(taken);

    budget.take(ReadAheadBufferPool.BUFFER_BYTES);

    assertThat(budget.isOverdrawn()).isFalse();
    assertThat(budget.used()).isEqualTo(2 * ReadAheadBufferPool.BUFFER_BYTES);
  }
}
