package io.troupe.bench.mount;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Drops the machine's page, dentry and inode caches.
 *
 * @param enabled whether caches are dropped before cold measurements; needs root
 */
record KernelCacheDropper(boolean enabled) {
  private static final Path DROP = Path.of("/proc/sys/vm/drop_caches");

  static KernelCacheDropper of(boolean keepCaches) {
    return new KernelCacheDropper(!keepCaches && Files.isWritable(DROP));
  }

  String label() {
    return enabled ? "cold" : "not cold";
  }

  /** Drops the clean cache entries, if enabled. */
  void drop() throws IOException {
    if (enabled) {
      Files.writeString(DROP, "3");
    }
  }
}
