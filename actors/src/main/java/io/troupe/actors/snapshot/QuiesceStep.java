package io.troupe.actors.snapshot;

import java.time.Duration;

/**
 * What a client has to do for the snapshot that is being taken, if any.
 *
 * @param id differs for each step; a client runs a step once
 * @param holdMillis in {@link Action#HOLD}, the time after which the client resumes by itself
 */
public record QuiesceStep(long id, Action action, long holdMillis, InformedStores informed) {
  /** The longest time for which a poll waits for the next step. */
  public static final Duration POLL_WAIT = Duration.ofMillis(750);

  /** A snapshot does not wait for a client whose last poll is older than this. */
  public static final Duration SILENCE_LIMIT = Duration.ofSeconds(3);

  /** The action of a step. */
  public enum Action {
    /** Accept changes. After a hold, the step succeeds only if the client was still holding. */
    RUN,
    /** Make all changes so far durable. */
    FLUSH,
    /** Queue new changes, and make all earlier ones durable. */
    HOLD
  }
}
