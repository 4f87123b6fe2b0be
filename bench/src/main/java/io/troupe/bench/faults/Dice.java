package io.troupe.bench.faults;

import java.util.List;
import java.util.Random;

/**
 * Makes the random choices of a fault.
 *
 * @param longestAway the longest time for which a process is frozen or disconnected
 */
record Dice(Random random, int longestAway) {
  private static final int SHORTEST_AWAY = 2;

  <T> T any(List<T> things) {
    return things.get(random.nextInt(things.size()));
  }

  int away() {
    return SHORTEST_AWAY + random.nextInt(Math.max(1, longestAway - SHORTEST_AWAY));
  }

  /** Returns the time until a killed process is restarted. */
  int dead() {
    return random.nextInt(Math.max(1, longestAway / 4));
  }
}
