package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FilledSetsTest {
  private static final Set<Integer> NONE = Set.of();

  /** Returns a tracker that has passed the initial polls, which it ignores. */
  private static FilledSets certain(Set<Integer> kept) {
    FilledSets sets = new FilledSets();
    for (int i = 0; i < FilledSets.UNCERTAIN; i++) {
      assertThat(sets.lacking(kept, kept)).isEmpty();
    }
    return sets;
  }

  @Test
  void whoKeepsNoneLacksNothing() {
    assertThat(new FilledSets().lacking(NONE, NONE)).isEqualTo(OptionalLong.of(0));
  }

  /** While clients write, the node is never complete in all sets at the same time. */
  @Test
  void endsWhileClientsWrite() {
    Set<Integer> kept = Set.of(1, 2, 3);
    FilledSets sets = certain(kept);

    assertThat(sets.lacking(kept, Set.of(1))).hasValue(2);
    assertThat(sets.lacking(kept, NONE)).hasValue(2);
    assertThat(sets.lacking(kept, Set.of(2, 3))).hasValue(0);
  }

  @Test
  void lacksWhatNoMasterTellsOf() {
    FilledSets sets = certain(Set.of(1));

    assertThat(sets.lacking(Set.of(1), NONE)).hasValue(1);
    assertThat(sets.lacking(Set.of(1), Set.of(2))).hasValue(1);
  }

  @Test
  void lacksWhatItIsGivenAnew() {
    FilledSets sets = certain(Set.of(1, 2));
    assertThat(sets.lacking(Set.of(1, 2), Set.of(1))).hasValue(1);

    assertThat(sets.lacking(Set.of(2), NONE)).hasValue(1);
    assertThat(sets.lacking(Set.of(1, 2), NONE)).hasValue(2);
  }
}
