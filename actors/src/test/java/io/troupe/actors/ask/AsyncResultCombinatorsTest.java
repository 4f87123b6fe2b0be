package io.troupe.actors.ask;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class AsyncResultCombinatorsTest {
  private static CompletionStage<Result<Integer>> chain(CompletionStage<Result<Integer>> first) {
    var doubled = then(first, n -> ok(2 * n));
    return recover(map(doubled, n -> n + 1), Errno.ENOENT, f -> ok(0));
  }

  @Test
  void passesAValueThroughAllSteps() {
    assertThat(chain(ok(3))).isCompletedWithValue(Result.ok(7));
  }

  @Test
  void recoversOnlyFromTheGivenError() {
    assertThat(chain(failed(Errno.ENOENT))).isCompletedWithValue(Result.ok(0));
    assertThat(chain(failed(Errno.EIO, "disk")))
        .isCompletedWithValue(Result.failed(Errno.EIO, "disk"));
  }

  @Test
  void waitsForAllStagesAndReturnsTheFirstFailureInTheList() {
    var slow = new CompletableFuture<Result<Done>>();
    var all = allOf(List.of(done(), slow, failed(Errno.EIO)));
    assertThat(all).isNotDone();

    slow.complete(Result.failed(Errno.ENOSPC));

    assertThat(all).isCompletedWithValue(Result.failed(Errno.ENOSPC));
  }
}
