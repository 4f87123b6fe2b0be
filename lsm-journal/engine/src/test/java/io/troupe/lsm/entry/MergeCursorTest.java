package io.troupe.lsm.entry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MergeCursorTest {

  /** Each open source holds cache blocks and a buffer, which would otherwise leak. */
  @Test
  void closesOpenedSourcesIfOneFailsToOpen() {
    List<Integer> closed = new ArrayList<>();
    List<MergeCursor.Opening> openings = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      int number = i;
      openings.add(
          () ->
              new ForwardingCursor(new MergeCursor(List.of(), false)) {
                @Override
                public void close() {
                  closed.add(number);
                }
              });
    }
    openings.add(
        () -> {
          throw new IOException("broken");
        });

    assertThatThrownBy(() -> MergeCursor.opened(openings, false)).hasMessage("broken");

    assertThat(closed).containsExactly(0, 1, 2);
  }
}
