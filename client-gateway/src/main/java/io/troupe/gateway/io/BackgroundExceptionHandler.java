package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps background work going after an exception, which would cancel its timer or its retries. */
public final class BackgroundExceptionHandler {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundExceptionHandler.class);

  private BackgroundExceptionHandler() {}

  /** Runs one round of a periodic task, and logs its exception. */
  public static void run(String task, Runnable round) {
    try {
      round.run();
    } catch (RuntimeException e) {
      LOG.error("task={} event=periodic-task-failed", task, e);
    }
  }

  /** Sends a request that its caller repeats. An exception counts as no answer: EAGAIN. */
  public static <T> CompletionStage<Result<T>> ask(Supplier<CompletionStage<Result<T>>> request) {
    try {
      return request.get().exceptionally(BackgroundExceptionHandler::unanswered);
    } catch (RuntimeException e) {
      return CompletableFuture.completedFuture(unanswered(e));
    }
  }

  private static <T> Result<T> unanswered(Throwable cause) {
    LOG.debug("event=request-failed", cause);
    return Result.failed(Errno.EAGAIN, cause.toString());
  }
}
