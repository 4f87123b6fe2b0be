package io.troupe.gateway.succession;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/**
 * Where one request notes by which name it asks, before it does: if it comes again, to another
 * process, it asks by the same one, and is not carried out twice.
 */
public interface Memo {
  /** Of a request that nobody repeats. */
  Memo NONE = new Memo() {};

  /** Is bound while a file system is called for a request that has one. */
  ScopedValue<Memo> OF_CALL = ScopedValue.newInstance();

  /** Four numbers, whose meaning is that of who has noted them. */
  record Note(long a, long b, long c, long d) {
    /** Of a change that has that number in the backlog of a holder. */
    public static Note deferred(long holder, long inode, long number) {
      return new Note(holder, inode, -1, number);
    }

    public boolean isDeferred() {
      return c == -1;
    }
  }

  /** To be asked before the call returns. */
  static Memo ofCall() {
    return OF_CALL.orElse(NONE);
  }

  /** Makes a call with this one. */
  default <T> T during(Supplier<T> call) {
    return ScopedValue.where(OF_CALL, this).call(call::get);
  }

  /** The user who makes the request, where that is known. */
  default OptionalInt uid() {
    return OptionalInt.empty();
  }

  /** The same, of that user. */
  default Memo by(int uid) {
    return new UsersMemo(this, uid);
  }

  /** One of the same user that notes nothing. */
  default Memo blank() {
    return uid().isPresent() ? NONE.by(uid().getAsInt()) : NONE;
  }

  /** What an earlier process has noted for the same request. */
  default Optional<Note> before() {
    return Optional.empty();
  }

  default void note(Note note) {}

  /** Runs it when the request cannot come again. */
  default void afterwards(Runnable action) {
    action.run();
  }
}
