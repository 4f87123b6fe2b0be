package io.troupe.actors.directory;

import java.util.Locale;

/** A service that a node provides. One process may have all roles. */
public enum Role {
  DIR,
  MRC,
  OSD,
  GATEWAY;

  /**
   * Returns the name used on the command line, in the configuration and as the Pekko cluster role.
   */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
