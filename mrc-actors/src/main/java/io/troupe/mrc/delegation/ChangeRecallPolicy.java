package io.troupe.mrc.delegation;

import io.troupe.actors.volume.RequestAttemptContext;

/**
 * The originator of a change, as far as delegations are concerned.
 *
 * @param holder the client that keeps its delegations and gains those of the changed items; 0 for
 *     none
 */
public record ChangeRecallPolicy(long holder, RecallWaitPolicy waitPolicy) {
  /** The author of the Volume's internal changes and those of unidentified clients. */
  public static final ChangeRecallPolicy ANONYMOUS =
      new ChangeRecallPolicy(0, RecallWaitPolicy.FOR_ITS_OWN);

  /** Selects the recalls that the reply waits for. */
  public enum RecallWaitPolicy {
    /** Waits for the recalls of the changed items. */
    FOR_ITS_OWN,
    /**
     * Also waits for all recalls if nothing changes: a failure may expose another client's recent
     * change, and a success may be that of an earlier attempt whose reply is still waiting.
     */
    FOR_ANY,
    /** Does not wait, because other requests are waiting for this change. */
    FOR_NONE
  }

  /** Returns the author of a client request. */
  public static ChangeRecallPolicy of(RequestAttemptContext attempt) {
    return new ChangeRecallPolicy(attempt.holder(), RecallWaitPolicy.FOR_ANY);
  }
}
