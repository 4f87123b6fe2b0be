package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.OperationId;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class RetryDeduplicatorTest {
  private static final OperationId ID = new OperationId(new UUID(1, 1), 0, 1);

  private final RetryDeduplicator retryDeduplicator = new RetryDeduplicator();

  private static QueuedMetadataChange<Done> attempt(boolean again) {
    return QueuedMetadataChange.<Done>reclaiming(n -> Result.ok(Done.DONE), r -> {})
        .once(VolumeCommandFixtures.attempt(ID, again), ReplyCacheCodec.DONE);
  }

  @Test
  void retryJoinsQueuedAttempt() {
    retryDeduplicator.markQueued(attempt(false));

    assertThat(retryDeduplicator.join(attempt(true), Instant.EPOCH)).isTrue();
  }

  /** The client has learned of a new durability setting between the attempts. */
  @Test
  void mergedChangeIsSyncedIfAnyAttemptIs() {
    QueuedMetadataChange<Done> first = attempt(false);
    retryDeduplicator.markQueued(first);

    assertThat(retryDeduplicator.join(attempt(true).synced(), Instant.EPOCH)).isTrue();

    assertThat(first.syncs()).isTrue();
  }

  /**
   * The first attempt's result is already fixed, and is not stored if it changes nothing. A third
   * attempt in transit could then apply a change that the second reported as failed.
   */
  @Test
  void anAttemptDoesNotJoinOneThatIsInABatch() {
    QueuedMetadataChange<Done> first = attempt(false);
    retryDeduplicator.markQueued(first);
    retryDeduplicator.markDequeued(first);

    assertThat(retryDeduplicator.join(attempt(true), Instant.EPOCH)).isFalse();
  }

  @Test
  void anOpenIsCountedForItsNewestChangeOnly() {
    OperationId next = new OperationId(ID.client(), ID.place(), 2);

    assertThat(retryDeduplicator.tryCountOpen(Optional.of(ID))).isTrue();
    assertThat(retryDeduplicator.tryCountOpen(Optional.of(ID))).isFalse();
    assertThat(retryDeduplicator.tryCountOpen(Optional.of(next))).isTrue();
    assertThat(retryDeduplicator.tryCountOpen(Optional.of(ID))).isFalse();
  }
}
