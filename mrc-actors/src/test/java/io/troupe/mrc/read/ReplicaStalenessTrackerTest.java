package io.troupe.mrc.read;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReplicaStalenessTrackerTest {
  private final ReplicaStalenessTracker replicaStalenessTracker = new ReplicaStalenessTracker();

  @Test
  void replicaIsStaleUntilMasterReplies() {
    replicaStalenessTracker.onLocalPosition(100);

    assertThat(replicaStalenessTracker.isWithin(Long.MAX_VALUE, 0)).isFalse();
  }

  @Test
  void ageCountsFromRequestOfReachedPosition() {
    replicaStalenessTracker.onMasterPosition(1_000, 7);
    replicaStalenessTracker.onLocalPosition(6);
    assertThat(replicaStalenessTracker.isWithin(Long.MAX_VALUE, 1_001)).isFalse();

    replicaStalenessTracker.onLocalPosition(7);

    assertThat(replicaStalenessTracker.isWithin(500, 1_500)).isTrue();
    assertThat(replicaStalenessTracker.isWithin(500, 1_501)).isFalse();
  }

  /** Otherwise a replica that always lags slightly would never count as fresh. */
  @Test
  void laterReplyDoesNotMoveTheTarget() {
    replicaStalenessTracker.onMasterPosition(1_000, 7);
    replicaStalenessTracker.onMasterPosition(2_000, 70);
    replicaStalenessTracker.onLocalPosition(8);

    assertThat(replicaStalenessTracker.isWithin(0, 1_000)).isTrue();
    assertThat(replicaStalenessTracker.isWithin(0, 2_000)).isFalse();
  }
}
