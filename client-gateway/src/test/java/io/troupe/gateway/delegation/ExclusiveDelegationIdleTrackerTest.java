package io.troupe.gateway.delegation;

import static io.troupe.gateway.delegation.ExclusiveDelegationIdleTracker.IDLE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ExclusiveDelegationIdleTrackerTest {
  private final ExclusiveDelegationIdleTracker use = new ExclusiveDelegationIdleTracker();

  @Test
  void keepsClaimsThatAreInUseOrProtectABacklog() {
    use.requested(1, 0);
    use.used(IDLE_NANOS);

    assertThat(use.releaseIfIdle(IDLE_NANOS + 1, false)).isFalse();
    assertThat(use.releaseIfIdle(10 * IDLE_NANOS, true)).isFalse();
    assertThat(use.released()).isZero();
  }

  @Test
  void ignoresAReplyThatArrivesAfterTheRelease() {
    use.requested(1, 0);
    assertThat(use.releaseIfIdle(IDLE_NANOS, false)).isTrue();
    use.requested(2, IDLE_NANOS);

    assertThat(use.accepts(1)).isFalse();
    assertThat(use.accepts(2)).isTrue();
    assertThat(use.released()).isEqualTo(1);
  }
}
