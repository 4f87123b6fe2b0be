package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Deletes the stored outcomes of old changes, a page per batch. */
final class ReplyCacheSweeper {
  /**
   * Clients retry for seconds, but a message can be delayed for as long as a node hangs. Outcomes
   * are kept for longer, even after their clients have left.
   */
  private static final Duration RETENTION = Duration.ofDays(2);

  /** Outcomes scanned per batch. */
  private static final int STEP = 1_000;

  private final Consumer<QueuedMetadataChange<?>> changes;
  private final PartitionRuntimeServices context;
  private final Clock clock;

  ReplyCacheSweeper(
      Consumer<QueuedMetadataChange<?>> changes, PartitionRuntimeServices context, Clock clock) {
    this.changes = changes;
    this.context = context;
    this.clock = clock;
  }

  /** Starts a sweep. Call periodically. */
  void begin() {
    step(Optional.empty());
  }

  private void step(Optional<byte[]> after) {
    long before = clock.instant().minus(RETENTION).getEpochSecond();
    changes.accept(
        QueuedMetadataChange.<Optional<byte[]>>reclaiming(
                n -> Result.ok(n.expireOutcomes(after, before, STEP)),
                result -> {
                  // A failed step is left to the next sweep.
                  if (result instanceof Result.Ok<Optional<byte[]>>(Optional<byte[]> seen)
                      && seen.isPresent()) {
                    context.schedule(Duration.ZERO, () -> step(seen));
                  }
                })
            .unordered());
  }
}
