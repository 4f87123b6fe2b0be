package io.troupe.bench.faults;

import java.util.List;
import java.util.Random;

/**
 * Makes the random choices of a fault.
 *
 * @param maxOutageSeconds the longest time for which a process is frozen or disconnected
 */
record FaultRandomizer(Random random, int maxOutageSeconds) {
  private static final int MIN_OUTAGE_SECONDS = 2;

  <T> T pick(List<T> candidates) {
    return candidates.get(random.nextInt(candidates.size()));
  }

  int outageSeconds() {
    return MIN_OUTAGE_SECONDS + random.nextInt(Math.max(1, maxOutageSeconds - MIN_OUTAGE_SECONDS));
  }

  /** Returns the time until a killed process is restarted. */
  int restartDelaySeconds() {
    return random.nextInt(Math.max(1, maxOutageSeconds / 4));
  }
}
