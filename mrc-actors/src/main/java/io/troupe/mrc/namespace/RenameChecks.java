package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.Optional;

/** The checks of rename(2) that local and cross-partition renames share. */
public final class RenameChecks {
  private RenameChecks() {}

  /** Returns the error if the name is invalid. */
  public static Optional<Errno> checkName(Name newName) {
    if (newName.length() > Name.MAX_BYTES) {
      return Optional.of(Errno.ENAMETOOLONG);
    }
    if (newName.length() == 0) {
      return Optional.of(Errno.ENOENT);
    }
    return newName.isValidEntry() ? Optional.empty() : Optional.of(Errno.EINVAL);
  }

  /** Returns an error unless both inodes are directories, or neither is. */
  public static Optional<Errno> checkReplacement(Attributes moved, Attributes old) {
    if (moved.isDirectory() == old.isDirectory()) {
      return Optional.empty();
    }
    return Optional.of(moved.isDirectory() ? Errno.ENOTDIR : Errno.EISDIR);
  }

  /**
   * Returns the error for a rename or link across a subtree boundary, which would require updating
   * all descendants. mv(1) falls back to copying.
   */
  public static <T> Result<T> crossSubtreeError() {
    return Result.failed(
        Errno.EXDEV,
        "cannot rename or link into or out of a directory that has its own quota, or to which an"
            + " access key is restricted");
  }
}
