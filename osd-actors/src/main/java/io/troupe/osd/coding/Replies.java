package io.troupe.osd.coding;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for other OSDs. */
public final class Replies {
  private Replies() {}

  /**
   * Returns the result. A disk thread is replaced while it waits, because the other OSD may be
   * waiting for one of ours.
   */
  public static <T> T await(CompletionStage<T> stage) throws IOException {
    try {
      return CallerRunsThread.awaitPeer(stage.toCompletableFuture());
    } catch (CompletionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(String.valueOf(cause.getMessage()), cause);
    }
  }

  /** Waits like {@link #await}, but for a limited time. Returns whether the request has ended. */
  static boolean endsWithin(CompletionStage<?> stage, Duration limit) {
    CompletableFuture<?> reply = stage.toCompletableFuture();
    if (!reply.isDone()) {
      CallerRunsThread.whileWaitingForPeer(
          () -> {
            try {
              reply.get(limit.toNanos(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
              // The caller takes the outcome from the stage.
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
          });
    }
    return reply.isDone();
  }

  /** Whether a request has failed with that error. */
  public static boolean hasErrno(IOException failure, Errno errno) {
    return failure.getCause() instanceof FsException e && e.errno() == errno;
  }
}
