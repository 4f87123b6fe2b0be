package io.troupe.actors.fs;

import io.troupe.actors.errors.Errno;
import java.util.Optional;

/**
 * The condition of a change that removes a name: its inode must be as the client has seen it.
 *
 * @param inode 0 for no condition
 * @param time the mtime of a file, which only its content changes, or the ctime of a directory
 */
public record ExpectedInode(long inode, long sizeBytes, int truncateEpoch, FileTime time) {
  public static final ExpectedInode ANY = new ExpectedInode(0, 0, 0, FileTime.EPOCH);

  public static ExpectedInode of(Attributes a) {
    return new ExpectedInode(
        a.inode(), a.sizeBytes(), a.truncateEpoch(), a.isDirectory() ? a.ctime() : a.mtime());
  }

  /** Whether the change needs an existing name. */
  public boolean mustExist() {
    return inode != 0;
  }

  public boolean matches(Attributes present) {
    return !mustExist() || equals(of(present));
  }

  /** Returns the error if a link may not replace this inode. */
  public Optional<Errno> checkReplacement(Attributes present) {
    return present.isRegular() && matches(present) ? Optional.empty() : Optional.of(Errno.EEXIST);
  }
}
