package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.Optional;

/** What rename(2) refuses, wherever source and target are. */
public final class RenameRules {
  private RenameRules() {}

  /** Why nothing can get that name. */
  public static Optional<Errno> flawOfName(Name newName) {
    if (newName.length() > Name.MAX_BYTES) {
      return Optional.of(Errno.ENAMETOOLONG);
    }
    if (newName.length() == 0) {
      return Optional.of(Errno.ENOENT);
    }
    return newName.isValidEntry() ? Optional.empty() : Optional.of(Errno.EINVAL);
  }

  /** Only a directory takes the place of a directory. */
  public static Optional<Errno> flawOfReplaced(Attributes moved, Attributes old) {
    if (moved.isDirectory() == old.isDirectory()) {
      return Optional.empty();
    }
    return Optional.of(moved.isDirectory() ? Errno.ENOTDIR : Errno.EISDIR);
  }

  /**
   * Nothing is moved or linked into a tree, or out of one: all below it would have to follow. mv(1)
   * copies then.
   */
  public static <T> Result<T> betweenTrees() {
    return Result.failed(
        Errno.EXDEV, "one of the two lies in a directory with a quota or a key of its own");
  }
}
