package io.troupe.bench.engines;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.report.MeasurementUnit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;

/**
 * Replays the events of a thousand entities in turn; they were written in interleaved batches of
 * ten. There are three measurements: cold code and caches, as at a node's start; compiled code and
 * warm caches; and compiled code on a reopened store.
 */
final class JournalReplayWorkload implements EngineWorkload {
  private static final int ENTITIES = 1_000;
  private static final int BATCH = 10;
  private static final int IN_FLIGHT = 64;

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    EngineBenchConfig workloadConfig = setup.in("replay");
    long[] counts;
    try (BenchKeyValueStore engine = workloadConfig.open()) {
      counts = write(engine, setup.records() / 2);
    }
    try (BenchKeyValueStore engine = workloadConfig.open()) {
      measurements.add("replay, new process", MeasurementUnit.EVENTS, replay(engine, counts));
      engine.awaitIdle();
      double unused = replayFor(engine, counts, setup.nanos(1));
      measurements.add(
          "replay, again", MeasurementUnit.EVENTS, replayFor(engine, counts, setup.nanos(1)));
    }
    try (BenchKeyValueStore engine = workloadConfig.open()) {
      measurements.add("replay, reopened", MeasurementUnit.EVENTS, replay(engine, counts));
    }
  }

  private static long[] write(BenchKeyValueStore engine, long events) throws Exception {
    JournalEventGenerator journal = new JournalEventGenerator();
    SplittableRandom random = new SplittableRandom(5);
    long[] counts = new long[ENTITIES];
    Deque<CompletionStage<?>> inFlight = new ArrayDeque<>();
    for (long n = 0; n < events; n += BATCH) {
      int entity = random.nextInt(ENTITIES);
      if (inFlight.size() == IN_FLIGHT) {
        Object unused = inFlight.remove().toCompletableFuture().join();
      }
      inFlight.add(engine.submit(journal.batch(entity, counts[entity], BATCH)));
      counts[entity] += BATCH;
    }
    for (CompletionStage<?> f : inFlight) {
      Object unused = f.toCompletableFuture().join();
    }
    return counts;
  }

  /** Returns the mean rate of the passes that fit into the time. */
  private static double replayFor(BenchKeyValueStore engine, long[] counts, long nanos)
      throws Exception {
    Deadline deadline = Deadline.after(Duration.ofNanos(nanos));
    double seconds = 0; // per event
    int passes = 0;
    do {
      seconds += 1 / replay(engine, counts);
      passes++;
    } while (!deadline.hasExpired());
    return passes / seconds;
  }

  private static double replay(BenchKeyValueStore engine, long[] counts) throws Exception {
    long startNanos = System.nanoTime();
    long events = 0;
    RangeScanResultVerifier[] checks = new RangeScanResultVerifier[counts.length];
    for (int i = 0; i < counts.length; i++) {
      // Avoid key order.
      int entity = (int) (i * 617L % counts.length);
      byte[] prefix = JournalEventGenerator.prefix(entity);
      checks[entity] = RangeScanResultVerifier.ordered();
      engine.scan(prefix, KeyValueGenerator.prefixEnd(prefix), checks[entity]);
      events += counts[entity];
    }
    double rate = events * 1e9 / (System.nanoTime() - startNanos);
    for (int entity = 0; entity < counts.length; entity++) {
      long sum = 0;
      for (long n = 0; n < counts[entity]; n++) {
        sum += JournalEventGenerator.sumOf(entity, n);
      }
      checks[entity].expect("entity " + entity, counts[entity], sum);
    }
    return rate;
  }
}
