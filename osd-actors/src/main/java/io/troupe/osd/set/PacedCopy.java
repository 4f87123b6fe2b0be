package io.troupe.osd.set;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Passes blocks on at the {@link HealingPace}. Not thread-safe. */
final class PacedCopy implements Filling.Copy {
  private final Filling.Copy copy;
  private final HealingPace pace;
  private final BooleanSupplier rests;

  /** Of the burst under way. */
  private long bytes;

  private long begun;

  /** Before the next one. */
  private Duration rest = Duration.ZERO;

  /** Whether all bursts since the last sync were durable. */
  private boolean whole = true;

  /**
   * Owns that copy.
   *
   * @param rests false when somebody waits for the end: then it goes on at once
   */
  PacedCopy(Filling.Copy copy, HealingPace pace, BooleanSupplier rests) {
    this.copy = copy;
    this.pace = pace;
    this.rests = rests;
  }

  @Override
  public void take(int segment, long offset, MemorySegment blocks) throws IOException {
    if (bytes >= pace.burstBytes(System.nanoTime()) && rests.getAsBoolean()) {
      endBurst();
    }
    if (bytes == 0) { // not behind a burst: that may be the last, and the member is to count then
      Rest.take(rest, rests);
      begun = System.nanoTime();
    }
    copy.take(segment, offset, blocks);
    bytes += blocks.byteSize();
  }

  private void endBurst() throws IOException {
    whole &= copy.sync();
    if (bytes > 0) {
      rest = pace.restAfter(bytes, begun, System.nanoTime());
      bytes = 0;
    }
  }

  @Override
  public boolean sync() throws IOException {
    endBurst();
    boolean all = whole;
    whole = true;
    return all;
  }

  @Override
  public void close() {
    copy.close();
  }
}
