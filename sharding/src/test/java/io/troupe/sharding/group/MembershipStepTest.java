package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.group.MembershipStep.Stage;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class MembershipStepTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final NodeId OTHER = new NodeId(new UUID(0, 2));

  private static MembershipStep next(PartitionRecord record, Stage stage) {
    return MembershipStep.next(Optional.of(record), SELF, stage, false, false, false);
  }

  private static PartitionRecord record(int view, List<NodeId> members, List<NodeId> wanted) {
    return new PartitionRecord(view, members, wanted);
  }

  @Test
  void whatIsKeptAloneGetsALogWhenOthersAreWanted() {
    assertThat(next(PartitionRecord.first(List.of(SELF)), Stage.NONE))
        .isEqualTo(MembershipStep.NONE);
    assertThat(next(record(0, List.of(SELF), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipStep.BEGIN_LOG);
    // The new member waits for the log.
    assertThat(next(record(0, List.of(OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipStep.NONE);
    assertThat(next(record(1, List.of(OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipStep.JOIN);
  }

  @Test
  void onlyTheFirstMembersBeginAGroup() {
    assertThat(next(PartitionRecord.first(List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipStep.BEGIN);
    assertThat(next(record(4, List.of(SELF, OTHER), List.of(SELF, OTHER)), Stage.NONE))
        .isEqualTo(MembershipStep.JOIN);
  }

  @Test
  void whoIsNeitherAMemberNorWantedLeaves() {
    PartitionRecord others = PartitionRecord.first(List.of(OTHER));

    assertThat(next(others, Stage.NONE)).isEqualTo(MembershipStep.NONE);
    assertThat(next(others, Stage.JOINED)).isEqualTo(MembershipStep.LEAVE);
    assertThat(next(others, Stage.LEFT)).isEqualTo(MembershipStep.LEAVE);
    assertThat(next(others, Stage.UNDER_WAY)).isEqualTo(MembershipStep.NONE);
    assertThat(next(record(4, List.of(OTHER), List.of(SELF)), Stage.JOINED))
        .isEqualTo(MembershipStep.TELL);
    assertThat(next(record(4, List.of(SELF), List.of(OTHER)), Stage.JOINED))
        .isEqualTo(MembershipStep.TELL);
  }

  @Test
  void aCatalogThatDoesNotKnowThePartitionIsNotEnoughToRemoveIt() {
    assertThat(MembershipStep.next(Optional.empty(), SELF, Stage.JOINED, false, false, false))
        .isEqualTo(MembershipStep.NONE);
    assertThat(MembershipStep.next(Optional.empty(), SELF, Stage.JOINED, true, false, false))
        .isEqualTo(MembershipStep.LEAVE);
    assertThat(MembershipStep.next(Optional.empty(), SELF, Stage.LEFT, true, false, false))
        .isEqualTo(MembershipStep.LEAVE);
  }

  @Test
  void whoMayHaveForgottenItsPromisesWaitsForTheOthersAndJoinsAnew() {
    PartitionRecord three = PartitionRecord.first(List.of(SELF, OTHER));

    assertThat(MembershipStep.next(Optional.of(three), SELF, Stage.DOUBTFUL, false, true, false))
        .isEqualTo(MembershipStep.NONE);
    assertThat(MembershipStep.next(Optional.of(three), SELF, Stage.DOUBTFUL, false, true, true))
        .isEqualTo(MembershipStep.JOIN_ANEW);
    // The node stopped after deleting its state and before rejoining.
    assertThat(MembershipStep.next(Optional.of(three), SELF, Stage.NONE, false, true, false))
        .isEqualTo(MembershipStep.JOIN);
  }

  @Test
  void whatNobodyElseHasGoesOnWithWhatIsLeft() {
    PartitionRecord alone = record(3, List.of(SELF), List.of(SELF));

    assertThat(MembershipStep.next(Optional.of(alone), SELF, Stage.DOUBTFUL, false, true, false))
        .isEqualTo(MembershipStep.JOIN);
  }
}
