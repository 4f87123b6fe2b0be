package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RemoteTest {
  private static final Duration ROUND = Duration.ofMillis(10);

  private int failedRounds;

  private String connect(int silentRounds, boolean mayBeLoad) throws InterruptedException {
    return Remote.<String>awaitAnswer(
        () ->
            failedRounds < silentRounds
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture("view"),
        () -> {
          failedRounds++;
          return new Remote.Diagnosis("the cause", mayBeLoad);
        },
        ROUND,
        ROUND.multipliedBy(6),
        () -> failedRounds * ROUND.toNanos());
  }

  @Test
  void waitsForASlowNode() throws InterruptedException {
    assertThat(connect(5, true)).isEqualTo("view");
  }

  @Test
  void namesTheSettingWhenTheLimitIsReached() {
    assertThatThrownBy(() -> connect(6, true))
        .hasMessageContainingAll("the cause", "troupe.gateway.metadata-timeout");
  }

  @Test
  void failsAfterOneRoundIfWaitingCannotHelp() {
    assertThatThrownBy(() -> connect(1, false))
        .hasMessageContaining("the cause")
        .hasMessageNotContaining("overloaded");
  }
}
