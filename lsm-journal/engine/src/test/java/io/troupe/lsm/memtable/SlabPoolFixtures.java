package io.troupe.lsm.memtable;

import io.troupe.lsm.memory.LsmNativeMemoryBudget;

/** Creates {@link SlabPool} instances with defaults for tests. */
public final class SlabPoolFixtures {
  private SlabPoolFixtures() {}

  public static SlabPool create(long memtableBytes) {
    return new SlabPool(memtableBytes, LsmNativeMemoryBudget.unlimited());
  }
}
