package io.troupe.lsm.group;

/**
 * Limits on the applied entries kept in the log. Older entries are trimmed, and a member that needs
 * them gets a snapshot.
 */
public record LogRetentionLimits(long entries, long bytes) {

  public LogRetentionLimits {
    if (entries < 1 || bytes < 1) {
      throw new IllegalArgumentException(
          "the retention limits of a replicated log must be positive");
    }
  }
}
