package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.disk.NoSpaceException;
import java.util.concurrent.CompletionException;

/** A failure of the object store, with the errno for the reply. */
public final class ObjectStoreException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Errno errno;
  private final boolean damage;

  private ObjectStoreException(Errno errno, String message, boolean damage) {
    super(message);
    this.errno = errno;
    this.damage = damage;
  }

  public ObjectStoreException(Errno errno, String message) {
    this(errno, message, false);
  }

  /** Reports corrupt data, which no retry will fix. */
  static ObjectStoreException damage(String message) {
    return new ObjectStoreException(Errno.EIO, message, true);
  }

  ObjectStoreException(Errno errno, String message, Throwable cause) {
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
   * Maps a possibly wrapped failure to the client's errno. A busy log or a change of master is
   * EBUSY, which clients retry; EIO would make them discard their buffered writes.
   */
  public static Errno errnoOf(Throwable failure) {
    return switch (failure) {
      case NoSpaceException _ -> Errno.ENOSPC;
      case NotReplicaSetMasterException _ -> Errno.EBUSY;
      case StoreException e ->
          switch (e.kind()) {
            case OVERLOADED -> Errno.EBUSY;
            case NO_SPACE -> Errno.ENOSPC;
            case FAILED, CONFLICT, NO_COUNTER, COMPACTED, CLOSED, CORRUPT -> Errno.EIO;
          };
      default -> failure.getCause() == null ? Errno.EIO : errnoOf(failure.getCause());
    };
  }

  /**
   * Returns a failure that may pass as the refusal of a commit, after which the caller keeps its
   * changes and retries.
   */
  Exception asRefusalIfTemporary() {
    return switch (errno) {
      case ENOSPC -> new StoreException(StoreException.Kind.NO_SPACE, detail(), this);
      case EBUSY -> new StoreException(StoreException.Kind.OVERLOADED, detail(), this);
      default -> this;
    };
  }

  /** Whether a commit that has failed with this cause certainly had no effect. */
  static boolean isRefusal(Throwable failure) {
    Throwable root = failure instanceof CompletionException ? failure.getCause() : failure;
    return root instanceof StoreException e
        && (e.kind() == StoreException.Kind.NO_SPACE || e.kind() == StoreException.Kind.OVERLOADED);
  }
}
