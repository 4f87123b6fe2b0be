package io.troupe.lsm.table;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;

/** Creates {@link OpenSstableCache} instances with defaults for tests. */
public final class OpenSstableCacheFixtures {
  private OpenSstableCacheFixtures() {}

  public static OpenSstableCache create(Disk disk, BlockCache cache, int maxOpen) {
    return new OpenSstableCache(disk, cache, maxOpen, LsmNativeMemoryBudget.unlimited());
  }
}
