package io.troupe.actors.locks;

import java.util.List;

/**
 * The outcome of a client's {@linkplain FileLockRequest lock requests}. A request that is in none
 * of the lists is denied.
 *
 * @param isSettled false if another client has yet to report its locks; the caller must retry
 */
public record FileLockReply(
    boolean isSettled, List<Long> granted, List<Long> waiting, List<Long> deadlocked) {
  public static final FileLockReply UNSETTLED =
      new FileLockReply(false, List.of(), List.of(), List.of());

  public FileLockReply {
    granted = List.copyOf(granted);
    waiting = List.copyOf(waiting);
    deadlocked = List.copyOf(deadlocked);
  }
}
