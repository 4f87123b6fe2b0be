package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReopenGracePeriodTest {
  private final ReopenGracePeriod grace = new ReopenGracePeriod();

  @Test
  void deferredOrphansKeepTheirOrder() {
    grace.deferOrphan(9);
    grace.deferOrphan(3);
    grace.deferOrphan(5);
    grace.forget(3);

    assertThat(grace.firstDeferred(1)).containsExactly(9L);
    assertThat(grace.firstDeferred(10)).containsExactly(9L, 5L);
    assertThat(grace.isDeferred(3)).isFalse();
    assertThat(grace.isDeferred(5)).isTrue();
  }

  @Test
  void deferredOrphansAreBounded() {
    for (int i = 0; i < ReopenGracePeriod.MAX_TRACKED + 10; i++) {
      grace.deferOrphan(i);
    }

    assertThat(grace.firstDeferred(Integer.MAX_VALUE)).hasSize(ReopenGracePeriod.MAX_TRACKED);
    assertThat(grace.isDeferred(ReopenGracePeriod.MAX_TRACKED)).isFalse();
  }

  @Test
  void nothingIsDeferredAfterTheEnd() {
    grace.end();
    grace.deferOrphan(1);

    assertThat(grace.isOver()).isTrue();
    assertThat(grace.isDeferred(1)).isFalse();
  }
}
