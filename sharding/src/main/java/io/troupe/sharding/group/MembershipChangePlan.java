package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * A master's next step towards the desired membership. Pure and stateless, so a new master
 * continues where the previous one stopped.
 *
 * <p>New members start as learners, and become voters once they have caught up. Old voters are
 * removed only when all desired members vote, unresponsive ones first. No step leaves the group
 * without a responsive majority.
 *
 * <p>A node leaves only when a membership without it is newer than its log, since until then it may
 * be about to become a voter. An unwanted learner is therefore dismissed by committing the same
 * voters under a new number.
 *
 * @param learners the non-voters to replicate to
 * @param change the membership to propose
 * @param successor the member to hand over to, so that this master can be removed
 */
record MembershipChangePlan(
    List<GroupMemberId> learners,
    Optional<VoterConfiguration> change,
    Optional<GroupMemberId> successor) {
  private static final MembershipChangePlan DONE =
      new MembershipChangePlan(List.of(), Optional.empty(), Optional.empty());

  /**
   * A non-voting member.
   *
   * @param view the number of the newest membership in its log
   */
  record Learner(GroupMemberId member, int view) {}

  /**
   * Plans the next step.
   *
   * @param now the committed membership
   * @param self the master
   * @param wanted the desired members
   * @param waiting the learners that have announced themselves
   * @param current whether a member responds and is caught up
   */
  static MembershipChangePlan next(
      VoterConfiguration now,
      GroupMemberId self,
      Collection<NodeId> wanted,
      Collection<Learner> waiting,
      Predicate<GroupMemberId> current) {
    return next(now, self, wanted, waiting, current, false, m -> false);
  }

  /**
   * Plans the next step for a group that may have witnesses or data outside the log.
   *
   * @param hasDataOutsideLog whether members store data outside the log; a departing member may
   *     have the only copy until all remaining ones are complete
   * @param isWitness whether a member cannot succeed the master
   */
  static MembershipChangePlan next(
      VoterConfiguration now,
      GroupMemberId self,
      Collection<NodeId> wanted,
      Collection<Learner> waiting,
      Predicate<GroupMemberId> current,
      boolean hasDataOutsideLog,
      Predicate<GroupMemberId> isWitness) {
    Predicate<GroupMemberId> responsive = m -> m.equals(self) || current.test(m);
    List<GroupMemberId> learners = new ArrayList<>();
    boolean complete = true;
    for (NodeId node : wanted) {
      Optional<GroupMemberId> voter =
          now.voters().stream().filter(v -> ReplicationGroupSpec.node(v).equals(node)).findFirst();
      if (voter.isPresent()) {
        boolean another =
            waiting.stream().anyMatch(w -> ReplicationGroupSpec.node(w.member()).equals(node));
        if (another
            && !responsive.test(voter.get())
            && now.without(voter.get()).majority(responsive)) {
          // The node has lost this voter's state. Remove the voter before adding the node's new
          // member.
          return new MembershipChangePlan(
              learners, Optional.of(now.without(voter.get())), Optional.empty());
        }
        continue;
      }
      complete = false;
      for (Learner w : waiting) {
        if (ReplicationGroupSpec.node(w.member()).equals(node)) {
          learners.add(w.member());
          VoterConfiguration more = now.with(w.member());
          if (responsive.test(w.member()) && more.majority(responsive)) {
            return new MembershipChangePlan(learners, Optional.of(more), Optional.empty());
          }
        }
      }
    }
    if (!complete) {
      return new MembershipChangePlan(learners, Optional.empty(), Optional.empty());
    }
    boolean mayRemove =
        !hasDataOutsideLog
            || now.voters().stream()
                .filter(v -> wanted.contains(ReplicationGroupSpec.node(v)))
                .allMatch(responsive);
    MembershipChangePlan fewer =
        mayRemove ? planRemoval(now, self, wanted, responsive, isWitness) : DONE;
    boolean hasUnwantedLearner =
        waiting.stream()
            .anyMatch(
                w ->
                    w.view() >= now.view()
                        && !wanted.contains(ReplicationGroupSpec.node(w.member())));
    return fewer.equals(DONE) && hasUnwantedLearner && now.majority(responsive)
        ? new MembershipChangePlan(List.of(), Optional.of(now.withNextView()), Optional.empty())
        : fewer;
  }

  private static MembershipChangePlan planRemoval(
      VoterConfiguration now,
      GroupMemberId self,
      Collection<NodeId> wanted,
      Predicate<GroupMemberId> responsive,
      Predicate<GroupMemberId> isWitness) {
    TreeSet<GroupMemberId> surplus = new TreeSet<>(now.voters());
    surplus.removeIf(v -> wanted.contains(ReplicationGroupSpec.node(v)));
    Optional<GroupMemberId> lost = surplus.stream().filter(v -> !responsive.test(v)).findFirst();
    Optional<GroupMemberId> other = surplus.stream().filter(v -> !v.equals(self)).findFirst();
    Optional<GroupMemberId> going = lost.or(() -> other);
    if (going.isPresent()) {
      VoterConfiguration fewer = now.without(going.get());
      return fewer.majority(responsive)
          ? new MembershipChangePlan(List.of(), Optional.of(fewer), Optional.empty())
          : DONE;
    }
    return surplus.isEmpty()
        ? DONE
        : new MembershipChangePlan(
            List.of(),
            Optional.empty(),
            now.voters().stream()
                .filter(v -> !v.equals(self) && responsive.test(v) && !isWitness.test(v))
                .findFirst());
  }
}
