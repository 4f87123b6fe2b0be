package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class BackfillCompletionTrackerTest {
  private static final Set<Integer> NONE = Set.of();

  /** Returns a tracker that has passed the initial polls, which it ignores. */
  private static BackfillCompletionTracker afterIgnoredPolls(Set<Integer> assigned) {
    BackfillCompletionTracker sets = new BackfillCompletionTracker();
    for (int i = 0; i < BackfillCompletionTracker.IGNORED_POLLS; i++) {
      assertThat(sets.incompleteSets(assigned, assigned)).isEmpty();
    }
    return sets;
  }

  @Test
  void nodeWithoutSetsIsComplete() {
    assertThat(new BackfillCompletionTracker().incompleteSets(NONE, NONE))
        .isEqualTo(OptionalLong.of(0));
  }

  /** While clients write, the node is never complete in all sets at the same time. */
  @Test
  void completesWhileClientsWrite() {
    Set<Integer> assigned = Set.of(1, 2, 3);
    BackfillCompletionTracker sets = afterIgnoredPolls(assigned);

    assertThat(sets.incompleteSets(assigned, Set.of(1))).hasValue(2);
    assertThat(sets.incompleteSets(assigned, NONE)).hasValue(2);
    assertThat(sets.incompleteSets(assigned, Set.of(2, 3))).hasValue(0);
  }

  @Test
  void unreportedSetIsIncomplete() {
    BackfillCompletionTracker sets = afterIgnoredPolls(Set.of(1));

    assertThat(sets.incompleteSets(Set.of(1), NONE)).hasValue(1);
    assertThat(sets.incompleteSets(Set.of(1), Set.of(2))).hasValue(1);
  }

  @Test
  void reassignedSetIsIncompleteAgain() {
    BackfillCompletionTracker sets = afterIgnoredPolls(Set.of(1, 2));
    assertThat(sets.incompleteSets(Set.of(1, 2), Set.of(1))).hasValue(1);

    assertThat(sets.incompleteSets(Set.of(2), NONE)).hasValue(1);
    assertThat(sets.incompleteSets(Set.of(1, 2), NONE)).hasValue(2);
  }
}
