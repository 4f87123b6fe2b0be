package io.troupe.gateway.data;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class ReplayGracePeriodTest {
  private final Queue<Runnable> scheduled = new ArrayDeque<>();
  private Duration now = Duration.ZERO;

  private final ReplayGracePeriod grace =
      new ReplayGracePeriod(
          new Timer() {
            @Override
            public long nanos() {
              return now.toNanos();
            }

            @Override
            public void after(Duration delay, Runnable action) {
              scheduled.add(
                  () -> {
                    now = now.plus(delay);
                    action.run();
                  });
            }
          });

  @Test
  void aReadThatGotItsDataDoesNotShortenTheNextOnesWait() {
    assertThat(readsDataReplayedAfter(5)).isTrue();
    now = now.plusSeconds(15);

    assertThat(readsDataReplayedAfter(5)).isTrue();
  }

  @Test
  void aScanOfLostFilesWaitsOnlyOnce() {
    assertThat(readsDataReplayedAfter(3_600)).isFalse();
    assertThat(readsDataReplayedAfter(3_600)).isFalse();
    assertThat(now).isEqualTo(Duration.ofSeconds(10));

    now = now.plusSeconds(30);
    assertThat(readsDataReplayedAfter(5)).isTrue();
  }

  private boolean readsDataReplayedAfter(long seconds) {
    CompletionStage<Boolean> read = read(now.plusSeconds(seconds));
    while (!scheduled.isEmpty()) {
      scheduled.remove().run();
    }
    return read.toCompletableFuture().join();
  }

  private CompletionStage<Boolean> read(Duration replayedAt) {
    return now.compareTo(replayedAt) >= 0
        ? completedFuture(true)
        : grace.retry(() -> read(replayedAt)).orElse(completedFuture(false));
  }
}
