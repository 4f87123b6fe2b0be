package io.troupe.bench.faults;

import io.troupe.bench.cluster.BenchNodeProcess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Makes the random choices of a fault.
 *
 * @param maxOutageSeconds the longest time for which a process is frozen or disconnected
 * @param toleratedOsds how many OSDs the volume may lose at once
 */
record FaultRandomizer(Random random, int maxOutageSeconds, int toleratedOsds) {
  private static final int MIN_OUTAGE_SECONDS = 2;

  <T> T pick(List<T> candidates) {
    return candidates.get(random.nextInt(candidates.size()));
  }

  /** Picks as many OSDs as may fail at once. */
  List<BenchNodeProcess> pickTolerated(List<BenchNodeProcess> osds) {
    return pick(osds, toleratedOsds);
  }

  /** Picks up to {@code count} different candidates. */
  <T> List<T> pick(List<T> candidates, int count) {
    List<T> shuffled = new ArrayList<>(candidates);
    Collections.shuffle(shuffled, random);
    return shuffled.subList(0, Math.min(count, shuffled.size()));
  }

  int outageSeconds() {
    return MIN_OUTAGE_SECONDS + random.nextInt(Math.max(1, maxOutageSeconds - MIN_OUTAGE_SECONDS));
  }

  /** Returns the time until a killed process is restarted. */
  int restartDelaySeconds() {
    return random.nextInt(Math.max(1, maxOutageSeconds / 4));
  }
}
