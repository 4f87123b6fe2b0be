package io.troupe.mrc.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClaimsTest {
  private static final long HOLDER = 7;
  private static final long INODE = 100;
  private static final List<Long> INODES = List.of(INODE);

  private long millis;
  private final Claims claims =
      new Claims(Duration.ofSeconds(30), () -> millis, EnumSet.allOf(Rule.class), holder -> {});

  @Test
  void neitherLateTimersNorRenewalsExtendAWait() {
    claims.add(HOLDER, 1, INODES);
    claims.expired(HOLDER, millis, () -> {});
    assertThat(claims.holdsBack(0, INODES, true, () -> {})).isTrue();

    for (int i = 0; i <= 60; i++) {
      assertThat(claims.isEvicted(HOLDER)).isFalse();
      claims.heardFrom(HOLDER);
      millis += 500;
      claims.tick();
    }

    assertThat(claims.isEvicted(HOLDER)).isTrue();
  }

  @Test
  void aDelayedReleaseLeavesLaterClaims() {
    claims.add(HOLDER, 2, INODES);
    claims.add(HOLDER, 1, INODES);

    claims.releaseUpTo(HOLDER, 1);
    assertThat(claims.has(HOLDER, INODE)).isTrue();

    claims.releaseUpTo(HOLDER, 2);
    assertThat(claims.has(HOLDER, INODE)).isFalse();
  }

  @Test
  void noRenewalReleasesAClaimWithoutANumber() {
    claims.add(HOLDER, 0, INODES);

    claims.releaseUpTo(HOLDER, 0);
    claims.releaseUpTo(HOLDER, 5);

    assertThat(claims.has(HOLDER, INODE)).isTrue();
  }

  @Test
  void aReleaseDoesNotEndAnEviction() {
    claims.evict(HOLDER);

    claims.releaseUpTo(HOLDER, 1);

    assertThat(claims.isEvicted(HOLDER)).isTrue();
  }
}
