package io.troupe.bench.wan;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.TargetResults;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Cuts off site a, which has the masters, while a program in site b writes. Each of three sites has
 * one node.
 */
final class SiteFailoverWorkload {
  static final int SITES = 3;

  private static final String VOLUME = "everywhere";
  private static final int APPENDS_PER_PHASE = 20;
  private static final Duration PHASE_LIMIT = Duration.ofMinutes(3);
  private static final Duration EVICTION_LIMIT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final WanSites sites;
  private final BenchCluster cluster;
  private final Semaphore appended = new Semaphore(0);

  SiteFailoverWorkload(WanSites sites) {
    this.sites = sites;
    this.cluster = sites.cluster();
  }

  void run(TargetResults results) throws IOException, InterruptedException {
    cluster.addNodes(
        sites.names().stream().map(site -> sites.node(site, 1, "dir,mrc,osd")).toList());
    sites.createVolume(VOLUME, "a,b,c");
    SyncedLog log = new SyncedLog(sites.mount(VOLUME, "b").resolve("log"));
    SyncedLog.Appends healthy = whileWriting(log, () -> {});
    BenchNodeProcess victim = cluster.metadata().getFirst();
    if (!cluster.master().equals(victim)) {
      throw new IllegalStateException(
          "the volume's master is on " + cluster.master().name() + ", and not in site a");
    }
    String directoryMaster = cluster.dirMaster().name();

    SyncedLog.Appends cut =
        whileWriting(
            log,
            () -> {
              sites.line().setCut(victim.host(), true);
              awaitEviction(victim);
            });
    results.cost(
        "longest pause of a writer when one of three sites is lost",
        cut.longestSeconds(),
        "s",
        "%.1f appends with fsync per second before; the DIR's master was on %s"
            .formatted(healthy.perSecond(), directoryMaster),
        10,
        5);

    SyncedLog.Appends healed =
        whileWriting(
            log,
            () -> {
              sites.line().setCut(victim.host(), false);
              awaitRejoin(victim);
            });
    System.out.printf(
        "  the longest pause while site a rejoined was %.1f s%n", healed.longestSeconds());

    // Without site c, an fsync succeeds only if site a takes part again.
    SyncedLog.Appends second = whileWriting(log, () -> sites.line().setCut(sites.host("c"), true));
    log.verify();
    System.out.printf(
        "  writing continued without site c after %.1f s, and all data is intact%n",
        second.longestSeconds());
  }

  private interface Event {
    void run() throws IOException, InterruptedException;
  }

  /** Appends to the log before, during and after an event. */
  private SyncedLog.Appends whileWriting(SyncedLog log, Event event)
      throws IOException, InterruptedException {
    AtomicBoolean isDone = new AtomicBoolean();
    FutureTask<SyncedLog.Appends> writer =
        new FutureTask<>(() -> log.appendUntil(isDone::get, appended::release));
    Thread.ofPlatform().daemon().start(writer);
    try {
      awaitAppends(writer);
      event.run();
      awaitAppends(writer);
      isDone.set(true);
      return writer.get(PHASE_LIMIT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IOException("the writer failed: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new IOException("the writer still waits after " + PHASE_LIMIT.toSeconds() + " s", e);
    } finally {
      isDone.set(true);
    }
  }

  private void awaitAppends(Future<?> writer) throws InterruptedException, TimeoutException {
    appended.drainPermits();
    Deadline deadline = Deadline.after(PHASE_LIMIT);
    while (!writer.isDone() && !appended.tryAcquire(APPENDS_PER_PHASE, 1, TimeUnit.SECONDS)) {
      if (deadline.hasExpired()) {
        throw new TimeoutException();
      }
    }
  }

  private void awaitEviction(BenchNodeProcess victim) throws IOException, InterruptedException {
    long start = System.nanoTime();
    Deadline deadline = Deadline.after(EVICTION_LIMIT);
    while (!deadline.hasExpired()) {
      for (BenchNodeProcess node : cluster.metadata()) {
        if (node.logFrom(0).contains(victim.address() + " event=taken-out")) {
          System.out.printf(
              "  site a was evicted after %.0f s%n", (System.nanoTime() - start) / 1e9);
          return;
        }
      }
      Thread.sleep(POLL_INTERVAL);
    }
    System.out.printf("  site a was not evicted within %d s%n", EVICTION_LIMIT.toSeconds());
  }

  private void awaitRejoin(BenchNodeProcess victim) throws IOException, InterruptedException {
    long start = System.nanoTime();
    Deadline deadline = Deadline.after(PHASE_LIMIT);
    while (!isHealthy()) {
      DataMismatchException.throwUnless(
          victim.isAlive(), "the node in site a has exited instead of rejoining");
      DataMismatchException.throwUnless(
          !deadline.hasExpired(),
          "site a has not caught up after " + PHASE_LIMIT.toSeconds() + " s");
      Thread.sleep(POLL_INTERVAL);
    }
    System.out.printf(
        "  troupe status showed site a online and up to date after %.0f s%n",
        (System.nanoTime() - start) / 1e9);
  }

  private boolean isHealthy() throws IOException {
    try {
      String status = cluster.run("status", "--json");
      return status.contains("\"degraded\":false") && !status.contains("\"online\":false");
    } catch (IllegalStateException e) {
      return false; // the command may have asked the node that is rejoining
    }
  }
}
