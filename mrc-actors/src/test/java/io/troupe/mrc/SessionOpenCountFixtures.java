package io.troupe.mrc;

import io.troupe.actors.volume.SessionOpenCount;

/** Creates {@link SessionOpenCount} instances with defaults for tests. */
public final class SessionOpenCountFixtures {
  private SessionOpenCountFixtures() {}

  public static SessionOpenCount create(long inode, int opens) {
    return new SessionOpenCount(inode, opens, false, false);
  }

  public static SessionOpenCount create(long inode, int opens, boolean locks) {
    return new SessionOpenCount(inode, opens, locks, locks);
  }
}
