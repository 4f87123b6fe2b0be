package io.troupe.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.memory.MemoryBudget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadAheadTest {

  private static final int BUFFERS = 4;

  /** Otherwise writers would wait for memory held by idle buffers. */
  @Test
  void spareBuffersGoWhereMemoryIsShort() {
    var budget = new MemoryBudget(BUFFERS * ReadAhead.BUFFER_BYTES);
    var buffers = new ReadAhead(budget);
    List<ByteBuffer> taken = new ArrayList<>();
    for (ByteBuffer b = buffers.take(); b != null; b = buffers.take()) {
      taken.add(b);
    }
    assertThat(taken).hasSize(BUFFERS);
    taken.forEach(buffers::giveBack);
    assertThat(buffers.take()).as("used again").isIn(taken);

    budget.take(ReadAhead.BUFFER_BYTES);

    assertThat(budget.isOverdrawn()).isFalse();
    assertThat(budget.used()).isEqualTo(2 * ReadAhead.BUFFER_BYTES);
  }
}
