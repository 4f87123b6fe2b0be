package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.time.Backoff;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Polls the progress of a file's migration. Before protocol 22, only polling starts the next part
 * of a striped file.
 */
final class MigrationProgressPoller {
  /** A small file migrates within a few commits, whereas a large one may take arbitrarily long. */
  private static final Backoff INTERVAL = Backoff.ofMillis(20, 500);

  private MigrationProgressPoller() {}

  static CompletionStage<Result<Done>> untilDone(
      Supplier<CompletionStage<Result<ReplicasStatus>>> ask, Consumer<ReplicasStatus> progress) {
    return poll(ask, progress, INTERVAL);
  }

  private static CompletionStage<Result<Done>> poll(
      Supplier<CompletionStage<Result<ReplicasStatus>>> ask,
      Consumer<ReplicasStatus> progress,
      Backoff pause) {
    AsyncResultCombinators.Step<ReplicasStatus, Done> onStatus =
        status -> {
          progress.accept(status);
          return status.isDone()
              ? done()
              : new CompletableFuture<Done>()
                  .completeOnTimeout(Done.DONE, pause.delay().toMillis(), TimeUnit.MILLISECONDS)
                  .thenCompose(waited -> poll(ask, progress, pause.next()));
        };
    // The callback may block, so it must not run on an actor's thread.
    return ask.get().thenComposeAsync(onStatus);
  }
}
