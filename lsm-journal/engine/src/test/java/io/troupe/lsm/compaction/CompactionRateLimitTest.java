package io.troupe.lsm.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CompactionRateLimitTest {

  private static final long SECOND = 1_000_000_000L;
  private static final long CHUNK_BYTES = 256 << 10;

  private final CompactionRateLimiter limit = new CompactionRateLimiter(0);
  private long now;

  @Test
  void rateGrowsWithPendingBytes() {
    assertThat(written(1 << 20)).isBetween(60L << 20, 68L << 20);
    assertThat(written(100 << 20)).isBetween(190L << 20, 210L << 20);
  }

  @Test
  void letsABurstThroughAfterAPause() {
    now = 10 * SECOND;
    limit.merged(0, 0, now);

    assertThat(limit.merged(CompactionRateLimiter.BURST_BYTES, 0, now)).isZero();
    assertThat(limit.merged(CHUNK_BYTES, 0, now)).isPositive();
  }

  @Test
  void flushDelaysCompactionOnlyBriefly() {
    limit.flushed(64 << 20, now);

    long pause = limit.merged(CHUNK_BYTES, 0, now);

    assertThat(pause).isBetween(SECOND / 10, SECOND / 5);
  }

  /** Returns the bytes that a throttled compaction writes in one second. */
  private long written(long backlog) {
    long bytes = 0;
    long end = now + SECOND;
    while (now < end) {
      now += limit.merged(CHUNK_BYTES, backlog, now);
      bytes += CHUNK_BYTES;
    }
    return bytes;
  }
}
