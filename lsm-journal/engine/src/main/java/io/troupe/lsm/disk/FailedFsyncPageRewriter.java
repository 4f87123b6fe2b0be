package io.troupe.lsm.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Makes data durable that may exist only in the page cache. After a failed fsync, Linux reports the
 * error once and marks the pages clean, so no later sync writes them. A restarted process can read
 * those pages but cannot detect this, so it must rewrite them before relying on them.
 */
public final class FailedFsyncPageRewriter {

  private static final int CHUNK_BYTES = 1 << 20;

  private FailedFsyncPageRewriter() {}

  /**
   * Makes a range durable, regardless of earlier sync failures, by rewriting the same bytes.
   * Crash-safe.
   */
  public static void writeAgain(DiskFile file, long from, long to) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, Math.max(0, to - from)));
    for (long at = from; at < to; at += chunk.limit()) {
      chunk.clear().limit((int) Math.min(chunk.capacity(), to - at));
      if (file.read(at, chunk) != chunk.limit()) {
        throw new IOException("a file was truncated while it was being read");
      }
      file.write(at, chunk.flip());
    }
    file.force();
  }
}
