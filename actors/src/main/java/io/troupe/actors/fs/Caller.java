package io.troupe.actors.fs;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The user on whose behalf a request is made. New inodes get this owner and group.
 *
 * @param masked permission bits that umask(2) removed from the mode. They are restored if the
 *     directory has a default ACL
 */
public record Caller(int uid, int gid, @AddedInLaterRelease int masked) {
  public static final Caller ROOT = new Caller(0, 0);

  public Caller {
    masked &= 0777; // must not add type or setuid bits to a mode
  }

  /** Creates a caller with an unknown umask. */
  public Caller(int uid, int gid) {
    this(uid, gid, 0);
  }
}
