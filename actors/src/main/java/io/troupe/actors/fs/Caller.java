package io.troupe.actors.fs;

import io.troupe.actors.serialization.Added;

/**
 * On whose behalf a request is made: new inodes get this owner and group.
 *
 * @param masked permissions that umask(2) has taken out of a mode: they count where the directory
 *     says by a default ACL what new inodes begin with
 */
public record Caller(int uid, int gid, @Added int masked) {
  public static final Caller ROOT = new Caller(0, 0);

  public Caller {
    masked &= 0777; // it is added to a mode, which has a type and privileges, too
  }

  /** Of whom no umask is known. */
  public Caller(int uid, int gid) {
    this(uid, gid, 0);
  }
}
