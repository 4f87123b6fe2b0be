package io.troupe.node.cli.tree;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class TrashRestoreTest {
  private static Optional<Long> start(List<Long> removed, Long... replaced) {
    return TrashRestore.startOfLastRemoval(
        new TreeSet<>(removed), new TreeSet<>(List.of(replaced)));
  }

  @Test
  void aPauseOfOverTenSecondsSeparatesRemovals() {
    assertThat(start(List.of(89L, 100L, 110L, 111L))).contains(100L);
    assertThat(start(List.of())).isEmpty();
  }

  @Test
  void aSaveHidesNoRecentRemovalAndRevivesNoOldOne() {
    assertThat(start(List.of(100L), 160L)).contains(100L);
    assertThat(start(List.of(100L), 90_000L)).contains(90_000L);
  }
}
