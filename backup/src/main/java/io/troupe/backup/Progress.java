package io.troupe.backup;

import java.util.concurrent.atomic.LongAdder;

/** Counts the work of a running operation, for display by another thread. */
public final class Progress {
  private final LongAdder files = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private volatile long totalBytes;

  public void addFile() {
    files.increment();
  }

  public void addFiles(long count) {
    files.add(count);
  }

  public void addBytes(long count) {
    bytes.add(count);
  }

  public void expectBytes(long total) {
    totalBytes = total;
  }

  public long files() {
    return files.sum();
  }

  public long bytes() {
    return bytes.sum();
  }

  /** Returns the expected final value of {@link #bytes}, or 0 if that is unknown. */
  public long totalBytes() {
    return totalBytes;
  }
}
