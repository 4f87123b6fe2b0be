package io.troupe.node.runtime;

import io.troupe.osd.OsdRole;
import io.troupe.sharding.ClusterViewCache;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * Sends an OSD's heartbeat early when its free space has changed much, so that df(1) shows a large
 * write within a scheduler tick.
 */
final class FreeSpaceReporter {
  /** Less than a scheduler tick, so that the check runs on every tick. */
  private static final Duration INTERVAL = Duration.ofMillis(50);

  /** The threshold grows with the cluster, so that the load on the DIR does not. */
  private static final long BYTES_PER_NODE = 16L << 20;

  private final Supplier<CompletionStage<?>> heartbeat;
  private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(true);
  private long reportedBytes;

  FreeSpaceReporter(Supplier<CompletionStage<?>> heartbeat) {
    this.heartbeat = heartbeat;
  }

  /** Watches the OSD until the system terminates. */
  static void start(ActorSystem<?> system, OsdRole osd) {
    ClusterViewCache dir = ClusterViewCache.get(system);
    FreeSpaceReporter reporter = new FreeSpaceReporter(dir::refresh);
    Runnable check =
        () -> {
          try {
            reporter.observe(osd.freeBytes(), dir.view().services().size());
          } catch (IOException e) {
            // The regular heartbeat reports a failing disk.
          }
        };
    var unused =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                INTERVAL,
                INTERVAL,
                check,
                system.dispatchers().lookup(DispatcherSelector.blocking()));
  }

  void observe(long freeBytes, int nodes) {
    if (inFlight.isDone() && Math.abs(freeBytes - reportedBytes) > BYTES_PER_NODE * nodes) {
      reportedBytes = freeBytes;
      inFlight = heartbeat.get().toCompletableFuture();
    }
  }
}
