package io.troupe.gateway.succession;

import java.util.Optional;
import java.util.OptionalInt;

/** Adds the requesting user to a {@link Memo}; see {@link Memo#by}. */
record UsersMemo(Memo notes, int user) implements Memo {
  @Override
  public OptionalInt uid() {
    return OptionalInt.of(user);
  }

  @Override
  public Optional<Note> before() {
    return notes.before();
  }

  @Override
  public void note(Note note) {
    notes.note(note);
  }

  @Override
  public void afterwards(Runnable action) {
    notes.afterwards(action);
  }
}
