package io.troupe.bench.leases;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;

/** Processor time of the threads of an ActorSystem. */
final class ActorSystemCpuMeter {
  /** A shorter period may contain no measurable work. */
  private static final Duration MIN_DURATION = Duration.ofMillis(300);

  private ActorSystemCpuMeter() {}

  /**
   * Returns the threads' CPU use over a period in percent of a core, excluding garbage collection.
   */
  static double shareOf(String system, Duration time) throws InterruptedException {
    long before = cpuOf(system);
    long startNanos = System.nanoTime();
    Thread.sleep(time.compareTo(MIN_DURATION) < 0 ? MIN_DURATION : time);
    return 100.0 * (cpuOf(system) - before) / (System.nanoTime() - startNanos);
  }

  private static long cpuOf(String system) {
    var threads = ManagementFactory.getThreadMXBean();
    long sum = 0;
    for (ThreadInfo t : threads.getThreadInfo(threads.getAllThreadIds())) {
      if (t != null && t.getThreadName().startsWith(system + "-")) {
        sum += Math.max(0, threads.getThreadCpuTime(t.getThreadId()));
      }
    }
    return sum;
  }
}
