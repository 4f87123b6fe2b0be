package io.troupe.lsm.pekko;

/** A durable state was not written, because its revision does not follow the stored one. */
public final class RevisionConflictException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  RevisionConflictException(String message) {
    super(message);
  }
}
