package io.troupe.fuse.cache;

import static io.troupe.fuse.cache.KernelBriefMissTracker.TIMEOUT_NANOS;
import static io.troupe.fuse.cache.KernelCacheCoordinator.SLACK_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Name;
import io.troupe.gateway.delegation.Delegations;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

final class KernelBriefMissTrackerTest {
  private static final long DIRECTORY = 7;
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");

  private long now;
  private LongSupplier validNanos = () -> Long.MAX_VALUE;
  private final KernelBriefMissTracker misses =
      new KernelBriefMissTracker(
          new Delegations() {
            @Override
            public long missesValidNanos(long directory) {
              return validNanos.getAsLong();
            }
          },
          () -> now);

  private long recallWait() {
    return misses.remainingNanos(directory -> directory == DIRECTORY);
  }

  @Test
  void aRecallWaitsForTheLatestMissOfItsDirectory() {
    assertThat(misses.grant(DIRECTORY, A)).isEqualTo(TIMEOUT_NANOS);
    now = 1;
    misses.grant(DIRECTORY, B);
    now = 2;
    misses.grant(DIRECTORY, A);
    now = 5;
    misses.grant(DIRECTORY + 1, A);

    assertThat(recallWait()).isEqualTo(TIMEOUT_NANOS + SLACK_NANOS - 3);
    now += TIMEOUT_NANOS + SLACK_NANOS;
    assertThat(recallWait()).isZero();
  }

  @Test
  void aRecallDoesNotWaitForNamesThatWereCreatedSince() {
    misses.grant(DIRECTORY, A);
    misses.grant(DIRECTORY, B);

    misses.exists(DIRECTORY, B);
    assertThat(recallWait()).isPositive();
    misses.exists(DIRECTORY, A);
    assertThat(recallWait()).isZero();
  }

  @Test
  void aMissEndsWithTheDelegationLease() {
    validNanos = () -> 0;
    assertThat(misses.grant(DIRECTORY, A)).isZero();
    assertThat(recallWait()).isZero();

    validNanos = () -> 5;
    assertThat(misses.grant(DIRECTORY, A)).isEqualTo(5);
  }

  @Test
  void aRecallDuringAGrantPreventsCaching() {
    validNanos =
        () -> {
          validNanos = () -> 0;
          return Long.MAX_VALUE;
        };

    assertThat(misses.grant(DIRECTORY, A)).isZero();
  }
}
