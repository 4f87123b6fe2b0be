package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class MigrationProgressPollerTest {
  private static final ReplicasStatus HALF = new ReplicasStatus(2, 1, 100);
  private static final ReplicasStatus ALL = new ReplicasStatus(2, 2, 200);

  private final List<ReplicasStatus> reported = new ArrayList<>();

  private Result<Done> poll(List<Result<ReplicasStatus>> answers) throws Exception {
    Iterator<Result<ReplicasStatus>> next = answers.iterator();
    return MigrationProgressPoller.untilDone(
            () -> CompletableFuture.completedFuture(next.next()), reported::add)
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS);
  }

  @Test
  void asksUntilAllPartsHaveMoved() throws Exception {
    assertThat(poll(List.of(Result.ok(HALF), Result.ok(ALL)))).isEqualTo(Result.ok(Done.DONE));
    assertThat(reported).containsExactly(HALF, ALL);
  }

  @Test
  void endsWithTheFirstFailure() throws Exception {
    assertThat(poll(List.of(Result.ok(HALF), Result.failed(Errno.ENOSPC, "full"))))
        .isEqualTo(Result.failed(Errno.ENOSPC, "full"));
    assertThat(reported).containsExactly(HALF);
  }
}
