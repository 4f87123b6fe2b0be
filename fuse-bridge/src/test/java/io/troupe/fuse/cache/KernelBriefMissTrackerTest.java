package io.troupe.fuse.cache;

import static io.troupe.fuse.cache.KernelBriefMissTracker.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Name;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

final class KernelBriefMissTrackerTest {
  private static final long DIRECTORY = 7;
  private static final Name NAME = Name.of("a");
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final CompletableFuture<Void> barrier = new CompletableFuture<>();
  private LongSupplier validNanos = () -> Long.MAX_VALUE;
  private final KernelBriefMissTracker misses = tracker(Duration.ofHours(1));

  private KernelBriefMissTracker tracker(Duration maxReply) {
    return new KernelBriefMissTracker(
        new Delegations() {
          @Override
          public long missesValidNanos(long directory) {
            return validNanos.getAsLong();
          }
        },
        (directory, name) -> barrier,
        maxReply.toNanos());
  }

  @Test
  void aRecallWaitsUntilTheKernelHasProcessedPendingLookups() {
    assertThat(misses.grant(DIRECTORY, NAME)).isEqualTo(TIMEOUT_NANOS);

    assertThat(misses.recalled(DIRECTORY + 1)).isEmpty();
    CompletableFuture<Void> expired = misses.recalled(DIRECTORY).orElseThrow();
    assertThat(expired.copy()).failsWithin(Duration.ofNanos(10 * TIMEOUT_NANOS));

    long processed = System.nanoTime();
    barrier.complete(null);
    assertThat(expired.thenApply(_ -> System.nanoTime() - processed))
        .succeedsWithin(LIMIT, InstanceOfAssertFactories.LONG)
        .isGreaterThanOrEqualTo(TIMEOUT_NANOS);
    assertThat(misses.recalled(DIRECTORY)).as("a second recall does not wait").isEmpty();
  }

  @Test
  void aFailedBarrierNeitherFailsNorEndsTheWait() {
    misses.grant(DIRECTORY, NAME);
    barrier.completeExceptionally(new IllegalStateException());

    assertThat(misses.recalled(DIRECTORY).orElseThrow()).isNotDone();
  }

  @Test
  void aRecallForgetsOnlyTheMissThatItWaitedFor() {
    misses.grant(DIRECTORY, NAME);
    CompletableFuture<Void> expired = misses.recalled(DIRECTORY).orElseThrow();
    misses.grant(DIRECTORY, Name.of("newer"));

    barrier.complete(null);

    assertThat(expired).succeedsWithin(LIMIT);
    assertThat(misses.recalled(DIRECTORY)).isPresent();
  }

  @Test
  void aLockCycleDoesNotBlockARecall() {
    KernelBriefMissTracker impatient = tracker(Duration.ofSeconds(1));
    impatient.grant(DIRECTORY, NAME);

    impatient.recalled(DIRECTORY).ifPresent(expired -> assertThat(expired).succeedsWithin(LIMIT));
    assertThat(impatient.recalled(DIRECTORY)).isEmpty();
  }

  @Test
  void aMissEndsWithTheDelegationLease() {
    validNanos = () -> 0;
    assertThat(misses.grant(DIRECTORY, NAME)).isZero();
    assertThat(misses.recalled(DIRECTORY)).isEmpty();

    validNanos = () -> 5;
    assertThat(misses.grant(DIRECTORY, NAME)).isEqualTo(5);
  }

  @Test
  void aMissIsRecordedBeforeTheLastCheckOfItsDelegation() {
    validNanos = () -> misses.directories(_ -> true).isEmpty() ? Long.MAX_VALUE : 0;

    assertThat(misses.grant(DIRECTORY, NAME)).isZero();
  }
}
