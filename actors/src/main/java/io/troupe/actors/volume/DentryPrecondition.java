package io.troupe.actors.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;

/**
 * A precondition of an authorized change: a name must still refer to the inode that was checked.
 *
 * @param inode 0 if the name did not exist
 */
public record DentryPrecondition(long directory, Name name, long inode) {
  /** Returns the error for a failed precondition. */
  public static <T> Result<T> outdated() {
    return Result.failed(Errno.EAGAIN, "a directory entry has changed since the permission check");
  }
}
