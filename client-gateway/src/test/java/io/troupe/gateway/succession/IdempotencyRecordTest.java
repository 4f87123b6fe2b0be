package io.troupe.gateway.succession;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class IdempotencyRecordTest {
  @Test
  void aViewWithoutNotesDefersItsActionsUntilTheReply() {
    List<Object> saved = new ArrayList<>();
    IdempotencyRecord request =
        new IdempotencyRecord() {
          @Override
          public void note(Note note) {
            saved.add(note);
          }

          @Override
          public void afterwards(Runnable action) {
            saved.add(action);
          }
        };
    Runnable action = () -> saved.add("ran");

    request.withoutNotes().note(new IdempotencyRecord.Note(1, 2, 3, 4));
    request.withoutNotes().afterwards(action);

    assertThat(saved).containsExactly(action);
  }
}
