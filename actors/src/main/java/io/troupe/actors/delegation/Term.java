package io.troupe.actors.delegation;

import java.util.List;

/**
 * The time in which a Volume knows what a holder has, and waits for it.
 *
 * @param number what was held under another one counts no more
 * @param millis so long from the question on delegations may be used
 * @param recalls that may not have come through
 */
public record Term(long number, int millis, List<Recall> recalls) {
  public Term {
    recalls = List.copyOf(recalls);
  }
}
