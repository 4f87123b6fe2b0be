package io.troupe.osd.coding;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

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

  /** Whether a request has failed with that error. */
  public static boolean hasErrno(IOException failure, Errno errno) {
    return failure.getCause() instanceof FsException e && e.errno() == errno;
  }
}
