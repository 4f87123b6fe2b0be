package io.troupe.lsm;

/** Signals a failed store operation. {@link #kind} indicates how the caller can react. */
public final class StoreException extends RuntimeException {

  /** The cause of the failure. */
  public enum Kind {
    /**
     * The disk is (nearly) full, or the batch can never fit into native memory; nothing was
     * written. On a full disk deletes still succeed, and puts resume when space is freed.
     */
    NO_SPACE,
    /**
     * The commit queue is full, or native memory is temporarily exhausted; nothing was written.
     * Retry later.
     */
    OVERLOADED,
    /**
     * The disk failed a write or a sync: whether the last batches are durable is unknown until the
     * store is opened again.
     */
    FAILED,
    /**
     * A precondition of the batch failed; nothing was written. Read the key again before retrying.
     */
    CONFLICT,
    /** An increment was applied to a value that is not an eight-byte counter. */
    NO_COUNTER,
    /**
     * The requested batch is no longer in the log. The reader must restart from a copy of the
     * store.
     */
    COMPACTED,
    /** The store was closed. */
    CLOSED,
    /** Stored data is corrupt. */
    CORRUPT
  }

  private final Kind kind;

  public StoreException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public StoreException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
