package io.troupe.gateway.delegation;

import java.util.List;
import java.util.concurrent.CompletionStage;

/** Who keeps what {@link Delegations} have said to be valid. Calls do not block. */
public interface OuterCache {
  /**
   * Completes when nothing is shown any more of these {@link io.troupe.actors.delegation.Subjects}.
   *
   * @param changed false where they may be as they were
   */
  CompletionStage<Void> recalled(List<Long> subjects, boolean changed);

  /** The same of all in a partition, which may be as it was. */
  CompletionStage<Void> lost(int partition);
}
