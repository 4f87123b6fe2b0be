package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class HedgedRequestTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final Queue<String> asked = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Integer> ofA = new CompletableFuture<>();
  private final CompletableFuture<Integer> ofB = new CompletableFuture<>();

  private CompletableFuture<Integer> ask(Duration headStart) {
    return HedgedRequest.race(
            List.of("a", "b"),
            headStart,
            one -> {
              asked.add(one);
              return one.equals("a") ? ofA : ofB;
            })
        .toCompletableFuture();
  }

  private static Integer await(CompletableFuture<Integer> answer) throws Exception {
    return answer.get(10, TimeUnit.SECONDS);
  }

  @Test
  void fastReplyAvoidsHedging() throws Exception {
    ofA.complete(1);

    assertThat(await(ask(LONG))).isEqualTo(1);
    assertThat(asked).containsExactly("a");
  }

  @Test
  void triesOthersAfterTheHeadStart() throws Exception {
    ofB.complete(2);

    assertThat(await(ask(Duration.ofMillis(1)))).isEqualTo(2);
  }

  /** A node that has just been started says at once that it does not serve yet. */
  @Test
  void failsAtOnceIfAllTargetsFail() {
    ofA.completeExceptionally(new IllegalStateException("no gateway"));
    ofB.completeExceptionally(new IllegalStateException("no gateway"));

    assertThat(ask(LONG)).failsWithin(Duration.ofSeconds(10));
    assertThat(asked).containsExactly("a", "b");
  }

  @Test
  void repeatsALostRequest() throws Exception {
    Queue<CompletionStage<Integer>> answers =
        new ArrayDeque<>(
            List.of(
                ofA,
                CompletableFuture.failedFuture(new IllegalStateException("not found")),
                CompletableFuture.completedFuture(3)));

    int answer = HedgedRequest.await(answers::remove, Duration.ofMillis(1), LONG);

    assertThat(answer).isEqualTo(3);
  }

  @Test
  void timesOutAtTheLimit() {
    assertThatThrownBy(
            () -> HedgedRequest.await(() -> ofA, Duration.ofMillis(1), Duration.ofMillis(3)))
        .isInstanceOf(TimeoutException.class);
  }
}
