package io.troupe.gateway.succession;

import java.util.Optional;
import java.util.OptionalInt;

/** Adds the requesting user to an {@link IdempotencyRecord}; see {@link IdempotencyRecord#by}. */
record UserIdempotencyRecord(IdempotencyRecord delegate, int user) implements IdempotencyRecord {
  @Override
  public OptionalInt uid() {
    return OptionalInt.of(user);
  }

  @Override
  public Optional<Note> before() {
    return delegate.before();
  }

  @Override
  public void note(Note note) {
    delegate.note(note);
  }

  @Override
  public void afterwards(Runnable action) {
    delegate.afterwards(action);
  }
}
