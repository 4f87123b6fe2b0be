package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Subjects;
import java.util.Set;

/**
 * Records the logical time at which each cache key was last recalled or changed by this client, so
 * that older replies are not cached. Keys share hash slots; a collision only costs another request.
 */
final class Stamps {
  private static final int BITS = 12;

  private final Set<Rule> rules;
  private final long[] recalled = new long[1 << BITS];
  private final long[] changed = new long[1 << BITS];
  private final int[] changing = new int[1 << BITS];
  private long now;

  Stamps(Set<Rule> rules) {
    this.rules = rules;
  }

  /** Advances the logical clock. */
  long next() {
    return ++now;
  }

  void recalled(long subject) {
    recalled[Subjects.slot(subject, BITS)] = next();
  }

  void changeBegins(long subject) {
    changing[Subjects.slot(subject, BITS)]++;
  }

  /** Ends a change; {@link #changed} follows. */
  void changeEnds(long subject) {
    changing[Subjects.slot(subject, BITS)]--;
  }

  void changed(long subject) {
    changed[Subjects.slot(subject, BITS)] = next();
  }

  boolean isChanging(long subject) {
    return changing[Subjects.slot(subject, BITS)] > 0;
  }

  boolean isRecalledSince(long subject, long stamp) {
    return recalled[Subjects.slot(subject, BITS)] > stamp
        && rules.contains(Rule.MIND_RECALLS_UNDER_WAY);
  }

  boolean isQuietSince(long subject, long stamp) {
    boolean isOwn = isChanging(subject) || changed[Subjects.slot(subject, BITS)] > stamp;
    return !isRecalledSince(subject, stamp) && !(isOwn && rules.contains(Rule.MIND_OWN_CHANGES));
  }
}
