package io.troupe.actors.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;

/**
 * What a name led to when a change was allowed, which holds for nothing else.
 *
 * @param inode 0 for a name that was free
 */
public record Sighting(long directory, Name name, long inode) {
  /** The answer where one does not hold any more. */
  public static <T> Result<T> outdated() {
    return Result.failed(Errno.EAGAIN, "a name has changed since that was allowed");
  }
}
