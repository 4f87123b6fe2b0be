package io.troupe.mrc.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClaimsTest {
  private static final long HOLDER = 7;
  private static final List<Long> INODES = List.of(100L);

  private final Claims claims =
      new Claims(Duration.ofSeconds(30), EnumSet.allOf(Rule.class), holder -> {});

  ClaimsTest() {
    claims.add(HOLDER, INODES);
    claims.expired(HOLDER, Duration.ZERO, () -> {});
    assertThat(claims.holdsBack(0, INODES, true, () -> {})).isTrue();
  }

  @Test
  void neitherLateTimersNorRenewalsExtendAWait() {
    for (int i = 0; i <= 60; i++) {
      assertThat(claims.isEvicted(HOLDER)).isFalse();
      claims.heardFrom(HOLDER);
      claims.advance(500);
    }

    assertThat(claims.isEvicted(HOLDER)).isTrue();
  }

  @Test
  void aPauseOfTheMrcEvictsNobody() {
    claims.advance(Duration.ofHours(1).toMillis());

    assertThat(claims.isEvicted(HOLDER)).isFalse();
  }
}
