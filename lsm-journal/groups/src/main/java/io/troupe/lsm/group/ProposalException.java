package io.troupe.lsm.group;

/** Reports that a proposal failed or that its outcome is unknown; see {@link #kind}. */
public final class ProposalException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /** The outcome of the proposal. */
  public enum Kind {
    /** This member is not serving. The proposal has no effect. */
    NOT_MASTER,
    /**
     * The member stopped serving before the outcome was known. The proposal may or may not take
     * effect.
     */
    UNKNOWN,
    /** The log rejected the proposal for the reason in the message. It has no effect. */
    REFUSED,
    /** Too many proposals are pending. This one has no effect and can be retried later. */
    OVERLOADED,
    /**
     * The proposal exceeds {@link ReplicationGroupSettings#MAX_CONTENT_BYTES}. It has no effect and
     * must be split.
     */
    TOO_LARGE,
    /** The disk is nearly full. The proposal has no effect. */
    NO_SPACE,
    /** The member has stopped. The proposal has no effect. */
    ENDED
  }

  private final Kind kind;

  public ProposalException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
