package io.troupe.gateway.client;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Fetches the cluster view for a user's call, and retries while the DIR fails over. */
final class ClusterViewFetcher {
  /** Several failovers long, but short enough for {@code troupe status} to report an outage. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private ClusterViewFetcher() {}

  /** Fails with an {@link FsException}, which is EIO if the DIR does not answer. */
  static CompletionStage<ClusterView> fetch(
      Supplier<CompletionStage<ClusterView>> attempt, Timer timer) {
    return new RetryExecutor(timer, TIMEOUT)
        .whileUnanswered(
            () -> attempt.get().thenApply(Result::ok).exceptionally(ClusterViewFetcher::failed))
        .thenApply(Result::orThrow);
  }

  private static Result<ClusterView> failed(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (!(cause instanceof FsException e)) {
      return Result.failed(
          Errno.EAGAIN, "the DIR did not answer in time; is a node with role dir running?");
    }
    boolean isTransient = e.errno() == Errno.EIO || e.errno() == Errno.ETIMEDOUT;
    return Result.failed(isTransient ? Errno.EAGAIN : e.errno(), e.detail());
  }
}
