package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class MembershipChangePlanTest {
  private static final NodeId A = node(1);
  private static final NodeId B = node(2);
  private static final NodeId C = node(3);
  private static final NodeId D = node(4);

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static GroupMemberId member(NodeId node) {
    return ReplicationGroupSpec.member(node);
  }

  private static VoterConfiguration of(NodeId... nodes) {
    return new VoterConfiguration(
        3, new HashSet<>(List.of(nodes).stream().map(ReplicationGroupSpec::member).toList()));
  }

  private static MembershipChangePlan.Learner waiting(NodeId node) {
    return new MembershipChangePlan.Learner(member(node), 3);
  }

  /** Plans with A as master. */
  private static MembershipChangePlan next(
      VoterConfiguration now,
      List<NodeId> wanted,
      List<MembershipChangePlan.Learner> waiting,
      NodeId... current) {
    Set<GroupMemberId> answer =
        new HashSet<>(List.of(current).stream().map(ReplicationGroupSpec::member).toList());
    return MembershipChangePlan.next(now, member(A), wanted, waiting, answer::contains);
  }

  @Test
  void newMemberIsLearnerUntilCaughtUp() {
    VoterConfiguration now = of(A);

    MembershipChangePlan filling = next(now, List.of(A, B), List.of(waiting(B)));
    MembershipChangePlan filled = next(now, List.of(A, B), List.of(waiting(B)), B);

    assertThat(filling)
        .isEqualTo(
            new MembershipChangePlan(List.of(member(B)), Optional.empty(), Optional.empty()));
    assertThat(filled.change()).contains(now.with(member(B)));
  }

  @Test
  void oldMemberIsRemovedOnlyAfterDesiredMembersVote() {
    VoterConfiguration now = of(A, B, C);

    assertThat(next(now, List.of(A, B, D), List.of(), B, C).change()).isEmpty();
    assertThat(next(now, List.of(A, B, D), List.of(waiting(D)), B, D).change())
        .contains(now.with(member(D)));
    VoterConfiguration four = of(A, B, C, D);
    assertThat(next(four, List.of(A, B, D), List.of(), B, D).change())
        .contains(four.without(member(C)));
  }

  /** The departing member may have the only copy of some data. */
  @Test
  void removalWaitsForBackfillOfRemainingMembers() {
    VoterConfiguration four = of(A, B, C, D);
    List<NodeId> wanted = List.of(A, B, D);
    Set<GroupMemberId> some = Set.of(member(B), member(C));
    Set<GroupMemberId> all = Set.of(member(B), member(C), member(D));

    assertThat(
            MembershipChangePlan.next(
                    four, member(A), wanted, List.of(), some::contains, true, m -> false)
                .change())
        .isEmpty();
    assertThat(
            MembershipChangePlan.next(
                    four, member(A), wanted, List.of(), all::contains, true, m -> false)
                .change())
        .contains(four.without(member(C)));
  }

  @Test
  void neverLosesResponsiveMajority() {
    VoterConfiguration now = of(A, B, C);

    // C is lost: without B, only one of two voters would respond.
    assertThat(next(now, List.of(A, C), List.of(), B).change()).isEmpty();
    assertThat(next(now, List.of(A, B), List.of(), B).change()).contains(now.without(member(C)));
  }

  @Test
  void masterHandsOverBeforeRemoval() {
    MembershipChangePlan plan = next(of(A, B, C), List.of(B, C), List.of(), B, C);

    assertThat(plan.change()).isEmpty();
    assertThat(plan.successor()).contains(member(B));
  }

  @Test
  void unwantedLearnerIsDismissedByNewView() {
    VoterConfiguration now = of(A, B);

    assertThat(next(now, List.of(A, B), List.of(waiting(C)), B).change())
        .contains(now.withNextView());
    // The newer membership already allows the learner to leave.
    assertThat(next(now.withNextView(), List.of(A, B), List.of(waiting(C)), B).change()).isEmpty();
  }

  @Test
  void wipedNodeReplacesItsFormerMember() {
    VoterConfiguration now = of(A, B, C);
    MembershipChangePlan.Learner rejoined =
        new MembershipChangePlan.Learner(ReplicationGroupSpec.newMember(C, 77), 0);

    assertThat(next(now, List.of(A, B, C), List.of(rejoined), B).change())
        .contains(now.without(member(C)));
    assertThat(next(now, List.of(A, B, C), List.of(rejoined), B, C).change()).isEmpty();
  }

  @Test
  void aLeavingMasterDoesNotHandOverToAWitness() {
    MembershipChangePlan plan =
        MembershipChangePlan.next(
            of(A, B, C, D),
            member(A),
            List.of(B, C, D),
            List.of(),
            m -> true,
            true,
            member(B)::equals);

    assertThat(plan.successor()).get().isIn(member(C), member(D));
  }
}
