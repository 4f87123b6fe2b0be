package io.troupe.backup;

import io.troupe.actors.errors.Result;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** Waits for asynchronous results, and rethrows their failures unwrapped. */
public final class Futures {
  private Futures() {}

  public static <T> T join(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  public static <T> T await(CompletionStage<Result<T>> stage) {
    return join(stage).orThrow();
  }

  /** Sleeps between two attempts. */
  public static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BackupException("the command was interrupted", e);
    }
  }
}
