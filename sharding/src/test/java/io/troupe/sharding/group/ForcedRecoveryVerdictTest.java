package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ForcedRecoveryVerdictTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final NodeId D = new NodeId(new UUID(0, 4));
  private static final PartitionRecord THREE = voters(1, A, B, C);

  private static PartitionRecord voters(int view, NodeId... nodes) {
    return new PartitionRecord(view, List.of(nodes), List.of(nodes));
  }

  private static ForcedRecoveryVerdict withoutBAndC(
      PartitionRecord listed, PartitionRecord logged, NodeId... witnesses) {
    return ForcedRecoveryVerdict.of(
        A, listed, Optional.of(logged), List.of(witnesses), Set.of(B, C));
  }

  @Test
  void recoversTheLastReplicaOnce() {
    assertThat(withoutBAndC(THREE, THREE)).isEqualTo(ForcedRecoveryVerdict.RECOVER);
    assertThat(withoutBAndC(THREE, voters(2, A, B))).isEqualTo(ForcedRecoveryVerdict.RECOVER);
    assertThat(withoutBAndC(THREE, voters(9, A))).isEqualTo(ForcedRecoveryVerdict.HAS_QUORUM);
  }

  @Test
  void refusesAWitness() {
    assertThat(withoutBAndC(THREE, THREE, A)).isEqualTo(ForcedRecoveryVerdict.WITNESS_ONLY);
    assertThat(withoutBAndC(THREE, THREE, B)).isEqualTo(ForcedRecoveryVerdict.RECOVER);
  }

  @Test
  void refusesAMemberThatWasReplacedOrHasNoLog() {
    assertThat(withoutBAndC(voters(3, B, C, D), THREE)).isEqualTo(ForcedRecoveryVerdict.ELSEWHERE);
    assertThat(ForcedRecoveryVerdict.of(A, THREE, Optional.empty(), List.of(), Set.of(B, C)))
        .isEqualTo(ForcedRecoveryVerdict.NO_REPLICA);
  }

  @Test
  void refusesWhileAnotherReplicaCouldContinueToo() {
    assertThat(withoutBAndC(THREE, voters(2, A, B, C, D)))
        .isEqualTo(ForcedRecoveryVerdict.SEVERAL_SURVIVORS);
  }

  @Test
  void distrustsTheLocalCatalogWhileTheDirContinuesElsewhere() {
    assertThat(ForcedRecoveryVerdict.continuesWithout(A, THREE, Set.of(D))).isTrue();
    assertThat(ForcedRecoveryVerdict.continuesWithout(A, THREE, Set.of(B, D))).isFalse();
    assertThat(ForcedRecoveryVerdict.continuesWithout(A, voters(9, A), Set.of(B, C))).isFalse();
  }
}
