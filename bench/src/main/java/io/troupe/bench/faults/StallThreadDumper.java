package io.troupe.bench.faults;

import io.troupe.bench.cluster.BenchCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Has all processes dump their threads when a call stalls, because a stall is hard to reproduce.
 */
final class StallThreadDumper implements AutoCloseable {
  /** Longer than any failover. */
  private static final double STALL_SECONDS = 7;

  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final Thread thread;

  /** Watches until it is closed or has seen one stall. */
  StallThreadDumper(BenchCluster cluster, List<SelfVerifyingMountWorkload> workloads) {
    thread = Thread.ofPlatform().daemon().start(() -> watch(cluster, workloads));
  }

  private static void watch(BenchCluster cluster, List<SelfVerifyingMountWorkload> workloads) {
    try {
      while (workloads.stream().noneMatch(a -> a.waitedSeconds() > STALL_SECONDS)) {
        Thread.sleep(INTERVAL);
      }
      cluster.dumpThreads();
      System.out.println("    a call stalls at " + Instant.now() + "; the logs have thread dumps");
    } catch (InterruptedException e) {
      // The round is over.
    } catch (IOException e) {
      System.out.println("    no thread dumps: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
