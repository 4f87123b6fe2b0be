package io.troupe.actors.stream;

import io.troupe.actors.id.NodeId;
import java.util.Optional;

/**
 * The redirect state that a client attaches to a read of replicated data if it can fetch from any
 * member. The master may then reply with a {@code ReadRedirect}.
 *
 * @param client identifies the client
 * @param about for {@link Step#ASKS}, the {@linkplain #number number} of an OSD that is nearer to
 *     the client than the master, or 0. For {@link Step#FETCHES}, the read load of the redirecting
 *     master. Otherwise the OSD that the client was redirected to, or 0 if no OSD is at fault
 */
public record ReadRedirectRequestFields(Step step, int client, long about) {
  /** The stage of a redirected read. The wire format uses the ordinal. */
  public enum Step {
    /** The client accepts a redirect. */
    ASKS,
    /** The client follows a redirect, and this request reads a segment. */
    FETCHES,
    /** The member timed out or refused, so the master must return the data. */
    MISSED,
    /** A checksum did not match, so the master must return the data and verify the replicas. */
    DOUBTS
  }

  /** For smaller reads, the extra message takes longer than the data. */
  public static final int LEAST_BYTES = 64 << 10;

  /** In place of a load, marks a fetch by an OSD that rebuilds a shard. Since protocol 20. */
  public static final long FOR_RECOVERY = -1;

  private static final Step[] STEPS = Step.values();
  private static final int STEP_BITS = 8;
  private static final int STEP_MASK = (1 << STEP_BITS) - 1;

  /** Returns a number that distinguishes a node from the other members of a set. */
  public static long number(NodeId node) {
    return node.uuid().getLeastSignificantBits();
  }

  /** Whether this is a fetch {@link #FOR_RECOVERY}. */
  public boolean isForRecovery() {
    return step == Step.FETCHES && about == FOR_RECOVERY;
  }

  /** Encodes everything except {@link #about} for a frame; never 0. */
  @SuppressWarnings("EnumOrdinal") // the wire format is the ordinal
  public long code() {
    return (long) client << STEP_BITS | (step.ordinal() + 1);
  }

  /** Decodes a hint; empty for 0, and for steps of a later release. */
  public static Optional<ReadRedirectRequestFields> of(long code, long argument) {
    int step = (int) (code & STEP_MASK) - 1;
    return step < 0 || step >= STEPS.length
        ? Optional.empty()
        : Optional.of(
            new ReadRedirectRequestFields(STEPS[step], (int) (code >> STEP_BITS), argument));
  }
}
