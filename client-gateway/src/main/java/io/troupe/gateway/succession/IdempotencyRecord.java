package io.troupe.gateway.succession;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/**
 * Saves the id of a request's operation before that is sent. If the request is resent to another
 * process after a takeover, that process uses the same id, so that the operation is executed only
 * once.
 */
public interface IdempotencyRecord {
  /** The record of a request that is never resent. */
  IdempotencyRecord NONE = new IdempotencyRecord() {};

  /** Bound while the file system is called for a request that has a record. */
  ScopedValue<IdempotencyRecord> OF_CALL = ScopedValue.newInstance();

  /** Four numbers, whose meaning is defined by the code that saves them. */
  record Note(long a, long b, long c, long d) {
    /** Identifies a change by its number in a holder's write-back queue. */
    public static Note deferred(long holder, long inode, long number) {
      return new Note(holder, inode, -1, number);
    }

    public boolean isDeferred() {
      return c == -1;
    }
  }

  /**
   * Returns the current call's record. It must be read on the calling thread, before the call
   * returns.
   */
  static IdempotencyRecord ofCall() {
    return OF_CALL.orElse(NONE);
  }

  /** Makes a call with this record as the current one. */
  default <T> T during(Supplier<T> call) {
    return ScopedValue.where(OF_CALL, this).call(call::get);
  }

  /** Returns the requesting user, if known. */
  default OptionalInt uid() {
    return OptionalInt.empty();
  }

  /** Returns a view of this record with that requesting user. */
  default IdempotencyRecord by(int uid) {
    return new UserIdempotencyRecord(this, uid);
  }

  /** Returns a record with the same user that saves nothing. */
  default IdempotencyRecord blank() {
    return uid().isPresent() ? NONE.by(uid().getAsInt()) : NONE;
  }

  /** Returns the id that an earlier process saved for the same request. */
  default Optional<Note> before() {
    return Optional.empty();
  }

  default void note(Note note) {}

  /** Runs the action once the request can no longer be resent. */
  default void afterwards(Runnable action) {
    action.run();
  }
}
