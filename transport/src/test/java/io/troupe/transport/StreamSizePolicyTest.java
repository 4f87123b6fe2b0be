package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StreamSizePolicyTest {
  private static final long SECOND = 1_000_000_000;
  private static final long LAN = 200_000;
  private static final int LIGHT = TermLengths.LIGHT;
  private static final int MEDIUM = TermLengths.MEDIUM;
  private static final int MAX = TermLengths.MAX;

  private final StreamSizePolicy policy = new StreamSizePolicy(15 * SECOND, 0);

  @Test
  void staysSmallForOccasionalLargeRequests() {
    for (long now = 0; now < 100 * SECOND; now += SECOND) {
      policy.observe(1 << 20, LAN, now);
      assertThat(policy.wanted(LIGHT, MAX, now)).isEqualTo(LIGHT);
    }
  }

  @Test
  void growsForOneLargeRequestOnALongPath() {
    policy.observe(1 << 20, SECOND / 20, 0);

    assertThat(policy.wanted(LIGHT, MAX, 0)).isEqualTo(MAX);
  }

  @Test
  void growsAtOnceForAFastStream() {
    policy.observe(8 << 20, LAN, 0);
    assertThat(policy.wanted(LIGHT, MAX, 0)).isEqualTo(LIGHT);

    policy.observe(8 << 20, LAN, SECOND / 10);
    assertThat(policy.wanted(LIGHT, MAX, SECOND / 10)).isEqualTo(MAX);
  }

  @Test
  void aSlowStreamGetsMediumTermsUntilItSpeedsUp() {
    policy.observe(10 << 20, LAN, 0);
    policy.observe(1 << 20, LAN, SECOND - 1);
    assertThat(policy.wanted(LIGHT, MAX, SECOND - 1)).isEqualTo(LIGHT);

    for (long now = SECOND; now < 30 * SECOND; now += SECOND) {
      policy.observe(10 << 20, LAN, now);
      assertThat(policy.wanted(LIGHT, MAX, now)).isEqualTo(MEDIUM);
      assertThat(policy.wanted(MEDIUM, MAX, now)).isEqualTo(MEDIUM);
    }

    policy.observe(16 << 20, LAN, 30 * SECOND);
    assertThat(policy.wanted(MEDIUM, MAX, 30 * SECOND)).isEqualTo(MAX);
  }

  @Test
  void aBurstAfterAPauseDoesNotInheritTheEarlierSpeed() {
    policy.observe(16 << 20, LAN, 0);
    policy.observe(5 << 20, LAN, 20 * SECOND);

    assertThat(policy.wanted(LIGHT, MAX, 20 * SECOND)).isEqualTo(LIGHT);
  }

  @Test
  void shrinksWhenQuietOrAboveItsShare() {
    policy.observe(16 << 20, LAN, 0);

    assertThat(policy.wanted(MAX, MAX / 2, 0)).isEqualTo(MAX / 2);
    assertThat(policy.wanted(MAX, 0, 0)).isEqualTo(LIGHT);
    assertThat(policy.wanted(MAX, MAX, 14 * SECOND)).isEqualTo(MAX);
    assertThat(policy.wanted(MAX, MAX, 15 * SECOND)).isEqualTo(LIGHT);
  }

  @Test
  void sharesOfAllPeersFitIntoTheBudget() {
    assertThat(TermLengths.fairShare(20)).isEqualTo(MAX);
    for (int peers = 1; peers <= 1024; peers++) {
      assertThat(6L * peers * TermLengths.fairShare(peers))
          .isLessThanOrEqualTo(TermLengths.BULK_BYTES);
    }
  }

  @Test
  void enlargedConnectionsLeaveRoomForNewOnes() {
    long total = 1 << 30;
    long free = total;
    for (int term = MAX; term > LIGHT; term = TermLengths.affordable(free, total, 1)) {
      free -= TermLengths.connectionBytes(term);
    }

    assertThat(free / TermLengths.connectionBytes(LIGHT)).isGreaterThan(80);
    assertThat(TermLengths.granted(MAX, free, total, 1)).isEqualTo(MAX);
  }

  @Test
  void anOsdAsksToShrinkWhileTheSmallerStreamsStillFit() {
    assertThat(TermLengths.granted(MAX, 60 << 20, 1 << 30, 1)).isEqualTo(LIGHT);
    assertThat(TermLengths.granted(MAX, 3 << 20, 1 << 30, 1)).isZero();
  }
}
