package io.troupe.bench.faults;

import java.util.List;
import java.util.Random;

/**
 * What is left to chance in a fault.
 *
 * @param longestAway seconds for which a process stands still, or is cut off
 */
record Dice(Random random, int longestAway) {
  private static final int SHORTEST_AWAY = 2;

  <T> T any(List<T> things) {
    return things.get(random.nextInt(things.size()));
  }

  /** In seconds. */
  int away() {
    return SHORTEST_AWAY + random.nextInt(Math.max(1, longestAway - SHORTEST_AWAY));
  }

  /** Seconds until one that was killed is started again. */
  int dead() {
    return random.nextInt(Math.max(1, longestAway / 4));
  }
}
