package io.troupe.bench.mount;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Drops the machine's page, dentry and inode caches.
 *
 * @param dropped whether caches are dropped before cold measurements; needs root
 */
record Caches(boolean dropped) {
  private static final Path DROP = Path.of("/proc/sys/vm/drop_caches");

  static Caches of(boolean leaveAlone) {
    return new Caches(!leaveAlone && Files.isWritable(DROP));
  }

  String label() {
    return dropped ? "cold" : "not cold";
  }

  /** Drops the clean cache entries, if enabled. */
  void drop() throws IOException {
    if (dropped) {
      Files.writeString(DROP, "3");
    }
  }
}
