package io.troupe.transport;

import java.util.EnumSet;
import java.util.Set;

/**
 * The rules that the object stream's guarantees depend on. Only tests disable one, to verify that
 * they detect the fault.
 */
record ObjectStreamSafetyRules(Set<Rule> enabled) {
  /** A safety rule. */
  enum Rule {
    /** Only a client's connection with the highest number ever seen is served. */
    NEWEST_CONNECTION,
    /** Closing a connection drops its partially received and unstarted requests. */
    DROP_UNFINISHED,
    /** No request starts after its client's deadline. */
    DEADLINE
  }

  static final ObjectStreamSafetyRules ALL = new ObjectStreamSafetyRules(EnumSet.allOf(Rule.class));

  static ObjectStreamSafetyRules without(Rule rule) {
    return new ObjectStreamSafetyRules(EnumSet.complementOf(EnumSet.of(rule)));
  }

  boolean isEnabled(Rule rule) {
    return enabled.contains(rule);
  }
}
