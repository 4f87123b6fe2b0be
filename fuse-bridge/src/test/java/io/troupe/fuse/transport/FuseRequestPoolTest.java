package io.troupe.fuse.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class FuseRequestPoolTest {
  private final CompletableFuture<Result<Integer>> answer = new CompletableFuture<>();

  private FuseRequest startRequest(FuseRequestPool pool) throws InterruptedException {
    FuseRequest request = pool.acquire();
    request.memory().fill((byte) 1);
    assertThat(request.serve(r -> r.replyWhenDone(answer, (same, value) -> same.noReply())))
        .isFalse();
    return request;
  }

  /** Only a call that waits notices the interrupt. */
  private static void assertTakeWaits(FuseRequestPool pool) {
    Thread.currentThread().interrupt();
    assertThatThrownBy(pool::acquire).isInstanceOf(InterruptedException.class);
  }

  @Test
  void requestsThatAreNotStalledCountTowardsTheLimit() throws Exception {
    try (FuseRequestPool pool = new FuseRequestPool(1, 2, Duration.ofDays(10_000))) {
      startRequest(pool);

      assertTakeWaits(pool);
      answer.complete(Result.ok(0));
    }
  }

  @Test
  void stalledRequestsUseABoundedReserveWhoseMemoryIsReleased() throws Exception {
    try (FuseRequestPool pool = new FuseRequestPool(1, 2, Duration.ZERO)) {
      List<FuseRequest> stalled =
          List.of(startRequest(pool), startRequest(pool), startRequest(pool));
      assertTakeWaits(pool);
      assertThat(pool.awaitAllBut(2, Duration.ZERO)).isFalse();

      answer.complete(Result.ok(0));

      assertThat(pool.awaitAll(Duration.ZERO)).isTrue();
      assertThat(stalled).filteredOn(r -> r.memory().get(ValueLayout.JAVA_BYTE, 0) == 0).hasSize(2);
    }
  }

  @Test
  void theLimitAppliesAgainAfterAStallWhileTheLoadContinues() throws Exception {
    try (FuseRequestPool pool = new FuseRequestPool(1, 2, Duration.ZERO)) {
      startRequest(pool);
      FuseRequest replacement = pool.acquire();

      answer.complete(Result.ok(0));

      assertTakeWaits(pool);
      pool.release(replacement);
    }
  }
}
