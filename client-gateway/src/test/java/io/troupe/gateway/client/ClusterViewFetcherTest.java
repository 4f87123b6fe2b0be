package io.troupe.gateway.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class ClusterViewFetcherTest {
  private int attempts;

  /** Each attempt takes five seconds. */
  private final Timer timer =
      new Timer() {
        @Override
        public long nanos() {
          return Duration.ofSeconds(5L * attempts).toNanos();
        }

        @Override
        public void after(Duration delay, Runnable action) {
          action.run();
        }
      };

  private ClusterView refresh(int failures, Exception failure) {
    return ClusterViewFetcher.fetch(
            () ->
                attempts++ < failures ? failedFuture(failure) : completedFuture(ClusterView.EMPTY),
            timer)
        .toCompletableFuture()
        .join();
  }

  @Test
  void outlastsAFailoverOfTheDir() {
    assertThat(refresh(2, new TimeoutException())).isSameAs(ClusterView.EMPTY);
  }

  @Test
  void namesTheDirWhenItStaysSilent() {
    assertThatThrownBy(() -> refresh(100, new TimeoutException()))
        .hasCauseInstanceOf(FsException.class)
        .hasMessageContaining("the DIR did not answer");
  }

  @Test
  void doesNotRetryInAClosedClient() {
    assertThatThrownBy(() -> refresh(1, new FsException(Errno.EBADF, "the client is closed")))
        .hasMessageContaining("the client is closed");
  }
}
