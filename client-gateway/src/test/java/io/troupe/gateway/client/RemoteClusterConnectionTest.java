package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RemoteClusterConnectionTest {
  private static final Duration ROUND = Duration.ofMillis(10);

  private int failedRounds;

  private String connect(int silentRounds, boolean mayBeLoad) throws InterruptedException {
    return RemoteClusterConnection.<String>awaitAnswer(
        () ->
            failedRounds < silentRounds
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture("view"),
        () -> {
          failedRounds++;
          return new RemoteClusterConnection.Diagnosis("the cause", mayBeLoad);
        },
        ROUND,
        ROUND.multipliedBy(6),
        () -> failedRounds * ROUND.toNanos());
  }

  @Test
  void explainsWhyANodeDoesNotAnswer() {
    assertThat(explainNoReply(false, "2 more nodes")).contains("it waits for 2 more nodes");
    assertThat(explainNoReply(false, "")).contains("still starting");
    assertThat(explainNoReply(true, "")).contains("may be overloaded", "role dir");
  }

  private static String explainNoReply(boolean serves, String waitsFor) {
    return RemoteClusterConnection.explainNoReply(
        new NodeHandshakeInfo(new NodeId(new UUID(0, 1)), Optional.empty(), serves, waitsFor));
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
