package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.group.MembershipReconciliationAction.Stage;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class MembershipReconciliationActionTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final NodeId OTHER = new NodeId(new UUID(0, 2));

  private static MembershipReconciliationAction next(PartitionRecord record, Stage stage) {
    return MembershipReconciliationAction.next(
        Optional.of(record), SELF, stage, false, false, false);
  }

  private static PartitionRecord record(int view, List<NodeId> members, List<NodeId> wanted) {
    return new PartitionRecord(view, members, wanted);
  }

  @Test
  void unreplicatedPartitionGetsLogWhenMembersAreAdded() {
    assertThat(next(PartitionRecord.first(List.of(SELF)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(next(record(0, List.of(SELF), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.BEGIN_LOG);
    // The new member waits for the log.
    assertThat(next(record(0, List.of(OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(next(record(1, List.of(OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.JOIN);
  }

  @Test
  void onlyInitialMembersBootstrap() {
    assertThat(next(PartitionRecord.first(List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.BEGIN);
    assertThat(next(record(4, List.of(SELF, OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipReconciliationAction.JOIN);
  }

  @Test
  void nodeLeavesIfNeitherMemberNorDesired() {
    PartitionRecord others = PartitionRecord.first(List.of(OTHER));

    assertThat(next(others, Stage.NONE)).isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(next(others, Stage.JOINED)).isEqualTo(MembershipReconciliationAction.LEAVE);
    assertThat(next(others, Stage.LEFT)).isEqualTo(MembershipReconciliationAction.LEAVE);
    assertThat(next(others, Stage.UNDER_WAY)).isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(next(record(4, List.of(OTHER), List.of(SELF)), Stage.JOINED))
        .isEqualTo(MembershipReconciliationAction.TELL);
    assertThat(next(record(4, List.of(SELF), List.of(OTHER)), Stage.JOINED))
        .isEqualTo(MembershipReconciliationAction.TELL);
  }

  @Test
  void aCatalogThatDoesNotKnowThePartitionIsNotEnoughToRemoveIt() {
    assertThat(
            MembershipReconciliationAction.next(
                Optional.empty(), SELF, Stage.JOINED, false, false, false))
        .isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(
            MembershipReconciliationAction.next(
                Optional.empty(), SELF, Stage.JOINED, true, false, false))
        .isEqualTo(MembershipReconciliationAction.LEAVE);
    assertThat(
            MembershipReconciliationAction.next(
                Optional.empty(), SELF, Stage.LEFT, true, false, false))
        .isEqualTo(MembershipReconciliationAction.LEAVE);
  }

  @Test
  void damagedMemberRejoinsOnceOthersServe() {
    PartitionRecord three = PartitionRecord.first(List.of(SELF, OTHER));

    assertThat(
            MembershipReconciliationAction.next(
                Optional.of(three), SELF, Stage.DOUBTFUL, false, true, false))
        .isEqualTo(MembershipReconciliationAction.NONE);
    assertThat(
            MembershipReconciliationAction.next(
                Optional.of(three), SELF, Stage.DOUBTFUL, false, true, true))
        .isEqualTo(MembershipReconciliationAction.JOIN_ANEW);
    // The node stopped after deleting its state and before rejoining.
    assertThat(
            MembershipReconciliationAction.next(
                Optional.of(three), SELF, Stage.NONE, false, true, false))
        .isEqualTo(MembershipReconciliationAction.JOIN);
  }

  @Test
  void damagedSoleMemberKeepsRemainingData() {
    PartitionRecord alone = record(3, List.of(SELF), List.of(SELF));

    assertThat(
            MembershipReconciliationAction.next(
                Optional.of(alone), SELF, Stage.DOUBTFUL, false, true, false))
        .isEqualTo(MembershipReconciliationAction.JOIN);
  }
}
