package io.troupe.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.HashMap;
import java.util.Map;

/**
 * Scales the default sizes of caches and buffers with the memory that {@code bin/troupe} has given
 * the process. The documented values are those for a heap of 1 GiB. Configured values are not
 * scaled.
 */
final class MemoryScaledDefaults {
  private static final int DOCUMENTED_MIB = 1024;
  private static final long MIB = 1 << 20;

  /** A larger memtable would lengthen the replay at a start. */
  private static final Map<String, Integer> MAX_FACTORS =
      Map.of(
          "lsm-journal.store.memtable-size",
          1,
          "lsm-journal.store.commit-queue-size",
          1,
          "troupe.stream.memory",
          8,
          "troupe.osd.block-map-cache",
          32,
          "troupe.osd.max-active",
          8,
          "troupe.mrc.max-active-files",
          8,
          "lsm-journal.store.max-open-tables",
          32);

  private static final String BLOCK_CACHE = "lsm-journal.store.block-cache-size";

  private MemoryScaledDefaults() {}

  static Config ofThisProcess(Config defaults) {
    return of(defaults, Integer.getInteger("io.troupe.scale-mib", DOCUMENTED_MIB));
  }

  /**
   * Returns the values that replace the defaults, for this much heap and as much off-heap memory.
   */
  static Config of(Config defaults, int mib) {
    if (mib == DOCUMENTED_MIB) {
      return ConfigFactory.empty();
    }
    Map<String, Long> scaled = new HashMap<>();
    MAX_FACTORS.forEach(
        (key, max) ->
            scaled.put(
                key,
                defaults.getBytes(key) * Math.min(mib, max * DOCUMENTED_MIB) / DOCUMENTED_MIB));
    // Buffers stop growing, so half of the additional memory is left for this cache.
    long cache = defaults.getBytes(BLOCK_CACHE);
    scaled.put(
        BLOCK_CACHE,
        mib < DOCUMENTED_MIB
            ? cache * mib / DOCUMENTED_MIB
            : cache + (mib - DOCUMENTED_MIB) * MIB / 2);
    return ConfigFactory.parseMap(scaled, "TROUPE_MEMORY");
  }
}
