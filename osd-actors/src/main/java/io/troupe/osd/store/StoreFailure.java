package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.disk.NoSpaceException;

/** A request that the object store cannot carry out; carries the error of the answer. */
public final class StoreFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final Errno errno;
  private final boolean damage;

  private StoreFailure(Errno errno, String message, boolean damage) {
    super(message);
    this.errno = errno;
    this.damage = damage;
  }

  public StoreFailure(Errno errno, String message) {
    this(errno, message, false);
  }

  /** Stored bytes are not what was written; no later attempt will find them. */
  static StoreFailure damage(String message) {
    return new StoreFailure(Errno.EIO, message, true);
  }

  StoreFailure(Errno errno, String message, Throwable cause) {
    super(message, cause);
    this.errno = errno;
    this.damage = false;
  }

  boolean isDamage() {
    return damage;
  }

  public Errno errno() {
    return errno;
  }

  public String detail() {
    return String.valueOf(getMessage());
  }

  /**
   * What a client is told of a failure, however it was wrapped. A busy log or another master is
   * EBUSY, which clients retry; EIO would make them discard their buffered writes.
   */
  public static Errno errnoOf(Throwable failure) {
    return switch (failure) {
      case NoSpaceException _ -> Errno.ENOSPC;
      case ServedElsewhereException _ -> Errno.EBUSY;
      case StoreException e ->
          switch (e.kind()) {
            case OVERLOADED -> Errno.EBUSY;
            case NO_SPACE -> Errno.ENOSPC;
            case FAILED, CONFLICT, NO_COUNTER, COMPACTED, CLOSED, CORRUPT -> Errno.EIO;
          };
      default -> failure.getCause() == null ? Errno.EIO : errnoOf(failure.getCause());
    };
  }
}
