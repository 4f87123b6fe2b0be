package io.troupe.node.runtime;

import io.troupe.fuse.takeover.ProcessInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the optimizing compiler (C2) off until a new process has sustained work. On two cores, it
 * would otherwise take a third of the processor time for code that only starts the process or sends
 * heartbeats, and halve the speed of a new mount's first requests.
 */
public final class OptimizingCompilerDelay {
  private static final Logger LOG = LoggerFactory.getLogger(OptimizingCompilerDelay.class);

  /** Code of this level counts its calls, so the JVM still optimizes it later. */
  private static final long COUNTING_LEVEL = 2;

  private static final long OPTIMIZED_LEVEL = 4;

  /** A long recovery and a light load also profit from optimized code. */
  private static final Duration MAX_DELAY = Duration.ofMinutes(1);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  /** Static, like the compiler that it controls. */
  private static final CountDownLatch STARTED = new CountDownLatch(1);

  private OptimizingCompilerDelay() {}

  /** Reports that this process serves requests, so that its processor time now counts as work. */
  public static void processStarted() {
    STARTED.countDown();
  }

  /** Blocks for the delay. Does nothing if the user has limited the compilers. */
  static void run() throws InterruptedException {
    // On arm64, C1 omits a barrier before volatile loads while it is the only compiler. That code
    // would later run beside C2's, which needs the barrier (JDK-8179954).
    if (!"amd64".equals(System.getProperty("os.arch"))) {
      return;
    }
    Optional<HotSpotFlag> level =
        HotSpotFlag.find("TieredStopAtLevel").filter(flag -> flag.get() == OPTIMIZED_LEVEL);
    if (level.isEmpty()) {
      return;
    }
    level.get().set(COUNTING_LEVEL);
    try {
      awaitSustainedLoad();
    } finally {
      level.get().set(OPTIMIZED_LEVEL);
      LOG.debug("event=optimizing-compiler-enabled");
    }
  }

  private static void awaitSustainedLoad() throws InterruptedException {
    long begin = System.nanoTime();
    if (!STARTED.await(MAX_DELAY.toNanos(), TimeUnit.NANOSECONDS)) {
      return;
    }
    SustainedLoadDetector load = new SustainedLoadDetector();
    Duration used = ProcessInfo.current().processorTime();
    boolean isSustained = false;
    while (!isSustained && System.nanoTime() - begin < MAX_DELAY.toNanos()) {
      Duration usedBefore = used;
      Thread.sleep(CHECK_INTERVAL);
      used = ProcessInfo.current().processorTime();
      isSustained = load.record(CHECK_INTERVAL, used.minus(usedBefore));
    }
  }
}
