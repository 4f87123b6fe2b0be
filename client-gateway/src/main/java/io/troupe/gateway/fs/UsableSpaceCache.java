package io.troupe.gateway.fs;

import io.troupe.actors.directory.UsableSpace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Keeps the last projection of a volume's space, because some programs call statfs for every file.
 * In a large cluster a projection takes tens of milliseconds and almost every call sees a new view,
 * so the figures may be a few seconds old there.
 */
final class UsableSpaceCache {
  /** Up to this size, the figures always follow the latest view. */
  static final int SMALL_CLUSTER_NODES = 32;

  private static final Duration MAX_AGE_PER_NODE = Duration.ofMillis(10);

  record Projection(UsableSpace space, long totalBytes, long freeBytes) {}

  private final BiConsumer<Duration, Runnable> scheduler;
  private Optional<Projection> last = Optional.empty();
  private boolean isRecent;

  UsableSpaceCache(BiConsumer<Duration, Runnable> scheduler) {
    this.scheduler = scheduler;
  }

  Projection get(UsableSpace space) {
    if (last.isEmpty() || (!isRecent && !last.get().space().equals(space))) {
      last = Optional.of(new Projection(space, space.totalBytes(), space.freeBytes()));
      int nodes = space.view().services().size();
      if (nodes > SMALL_CLUSTER_NODES) {
        isRecent = true;
        scheduler.accept(MAX_AGE_PER_NODE.multipliedBy(nodes), () -> isRecent = false);
      }
    }
    return last.orElseThrow();
  }
}
