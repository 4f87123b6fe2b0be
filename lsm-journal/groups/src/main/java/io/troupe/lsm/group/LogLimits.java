package io.troupe.lsm.group;

/**
 * Limits on the applied entries kept in the log. Older entries are trimmed, and a member that needs
 * them gets a snapshot.
 */
public record LogLimits(long entries, long bytes) {

  public LogLimits {
    if (entries < 1 || bytes < 1) {
      throw new IllegalArgumentException("the limits of a log must be positive");
    }
  }
}
