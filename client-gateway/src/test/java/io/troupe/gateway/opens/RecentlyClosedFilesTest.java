package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class RecentlyClosedFilesTest {
  private final RecentlyClosedFiles recentlyClosedFiles = new RecentlyClosedFiles();

  @Test
  void reportsOnlyClosesAfterTheRequestBegan() {
    long first = recentlyClosedFiles.beginRequest();
    recentlyClosedFiles.recordClose(7, UnaryOperator.identity());
    long second = recentlyClosedFiles.beginRequest();
    recentlyClosedFiles.recordClose(8, UnaryOperator.identity());

    assertThat(recentlyClosedFiles.wasClosedSince(first, 7)).isTrue();
    assertThat(recentlyClosedFiles.wasClosedSince(first, 8)).isTrue();
    assertThat(recentlyClosedFiles.wasClosedSince(first, 9)).isFalse();
    assertThat(recentlyClosedFiles.wasClosedSince(second, 7)).isFalse();
    recentlyClosedFiles.endRequest(first);
    assertThat(recentlyClosedFiles.wasClosedSince(second, 8)).isTrue();
  }

  @Test
  void evictedEntriesCountAsClosed() {
    long slow = recentlyClosedFiles.beginRequest();
    for (long i = 0; i < 20_000; i++) {
      recentlyClosedFiles.recordClose(i, UnaryOperator.identity());
    }
    long next = recentlyClosedFiles.beginRequest();

    assertThat(recentlyClosedFiles.wasClosedSince(slow, 0)).isTrue();
    assertThat(recentlyClosedFiles.wasClosedSince(next, 0)).isFalse();
    assertThat(recentlyClosedFiles.wasClosedSince(next, 19_999)).isFalse();
  }
}
