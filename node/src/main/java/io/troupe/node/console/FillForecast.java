package io.troupe.node.console;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;

/** Extrapolates when the disks will be full, from their growth in the last day. Not thread-safe. */
final class FillForecast {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MIN_PERIOD = Duration.ofMinutes(10);
  private static final Duration MAX_PERIOD = Duration.ofDays(1);

  private record Sample(Instant time, long capacityBytes, long freeBytes) {}

  private final Deque<Sample> samples = new ArrayDeque<>();

  /** Adds the sums of all disks. A change of the capacity starts the observation again. */
  void add(Instant now, long capacityBytes, long freeBytes) {
    if (!samples.isEmpty() && samples.getLast().capacityBytes() != capacityBytes) {
      samples.clear();
    }
    if (samples.isEmpty() || !now.isBefore(samples.getLast().time().plus(SAMPLE_INTERVAL))) {
      samples.add(new Sample(now, capacityBytes, freeBytes));
    }
    samples.removeIf(s -> s.time().isBefore(now.minus(MAX_PERIOD)));
  }

  /** Has no fields before the minimum period, and no time left if the data has not grown. */
  Map<String, Object> json() {
    if (samples.isEmpty()) {
      return Map.of();
    }
    Sample last = samples.getLast();
    long seconds = Duration.between(samples.getFirst().time(), last.time()).toSeconds();
    long grownBytes = samples.getFirst().freeBytes() - last.freeBytes();
    if (seconds < MIN_PERIOD.toSeconds()) {
      return Map.of();
    }
    return grownBytes <= 0
        ? Map.of("observedSeconds", seconds)
        : Map.of(
            "observedSeconds",
            seconds,
            "secondsUntilFull",
            Math.round((double) last.freeBytes() / grownBytes * seconds));
  }
}
