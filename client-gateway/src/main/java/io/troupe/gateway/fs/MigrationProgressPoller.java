package io.troupe.gateway.fs;

import static io.troupe.actors.access.AsyncResults.done;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Polls the progress of a file's migration. Polling also starts the next part of a striped file.
 */
final class MigrationProgressPoller {
  /** A small file migrates within a few commits, whereas a large one may take arbitrarily long. */
  private static final long MIN_INTERVAL_MILLIS = 20;

  private static final long MAX_INTERVAL_MILLIS = 500;

  private MigrationProgressPoller() {}

  static CompletionStage<Result<Done>> untilDone(
      Supplier<CompletionStage<Result<ReplicasStatus>>> ask, Consumer<ReplicasStatus> progress) {
    return poll(ask, progress, MIN_INTERVAL_MILLIS);
  }

  private static CompletionStage<Result<Done>> poll(
      Supplier<CompletionStage<Result<ReplicasStatus>>> ask,
      Consumer<ReplicasStatus> progress,
      long pauseMillis) {
    return ask.get()
        .thenComposeAsync( // the callback may block, so it must not run on an actor's thread
            answer ->
                switch (answer) {
                  case Result.Failed<ReplicasStatus>(Errno errno, String detail) ->
                      CompletableFuture.completedFuture(Result.<Done>failed(errno, detail));
                  case Result.Ok<ReplicasStatus>(ReplicasStatus status) -> {
                    progress.accept(status);
                    long next = Math.min(2 * pauseMillis, MAX_INTERVAL_MILLIS);
                    yield status.isDone()
                        ? done()
                        : new CompletableFuture<Done>()
                            .completeOnTimeout(Done.DONE, pauseMillis, TimeUnit.MILLISECONDS)
                            .thenCompose(waited -> poll(ask, progress, next));
                  }
                });
  }
}
