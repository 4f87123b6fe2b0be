package io.troupe.actors.policy;

import java.util.Locale;

/**
 * The kinds of plug-ins. Each kind has its own names. Nodes exchange these values, so only append
 * members.
 */
public enum PolicyKind {
  AUTHENTICATION,
  USER_MAPPING,
  AUTHORIZATION,
  PLACEMENT,
  REPLICA_SELECTION;

  boolean isForLogins() {
    return this == AUTHENTICATION || this == USER_MAPPING;
  }

  /** Returns the spelling for output and logs, such as {@code replica-selection}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
