package io.troupe.testkit;

/** Consecutive seeds, from {@code first} to {@code last} inclusive. */
record SimulationSeedRange(long first, long last) {
  private static final int SLICES = 40;
  private static final int SMALLEST_SAMPLE = 20;

  /**
   * A fortieth of the seeds 1 to {@code count}, but at least 20 of them. The samples of consecutive
   * values of {@code choice} cover all seeds.
   */
  static SimulationSeedRange sample(long count, int choice) {
    long size = Math.min(count, Math.max(SMALLEST_SAMPLE, Math.ceilDiv(count, SLICES)));
    long slice = Math.floorMod(choice, Math.ceilDiv(count, size));
    long last = Math.min(count, (slice + 1) * size);
    return new SimulationSeedRange(last - size + 1, last);
  }

  long size() {
    return last - first + 1;
  }
}
