package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * What a master does next so that those vote who are wanted. Pure, and without a memory: whoever is
 * master goes on where the one before was.
 *
 * <p>New members get the log first, and a vote when they have it; only when all that are wanted
 * vote others go, the lost ones first. Nothing is done that would leave no majority which answers.
 *
 * <p>A node leaves a group when there is a newer membership than its log has, without it: before, a
 * vote may be on its way to it. So who waits for one and is not wanted any more is answered by the
 * same voters again.
 *
 * @param learners who is to get the log
 * @param change who is to vote from now on
 * @param successor who is to be master, so that this one can go
 */
record MemberPlan(
    List<MemberId> learners, Optional<Membership> change, Optional<MemberId> successor) {
  private static final MemberPlan DONE =
      new MemberPlan(List.of(), Optional.empty(), Optional.empty());

  /**
   * A member without a vote.
   *
   * @param view of the newest membership in its log
   */
  record Waiting(MemberId member, int view) {}

  /**
   * The next step.
   *
   * @param now who votes, committed
   * @param self the master
   * @param wanted the nodes that are to keep the group
   * @param waiting who is there
   * @param current who answers and has the log but for what is on its way
   */
  static MemberPlan next(
      Membership now,
      MemberId self,
      Collection<NodeId> wanted,
      Collection<Waiting> waiting,
      Predicate<MemberId> current) {
    return next(now, self, wanted, waiting, current, false, m -> false);
  }

  /**
   * The same.
   *
   * @param keepsMore than the log, which who goes takes along: there may be something of that which
   *     nobody else has, until all who are to stay have everything
   * @param isWitness whether a member cannot succeed the master
   */
  static MemberPlan next(
      Membership now,
      MemberId self,
      Collection<NodeId> wanted,
      Collection<Waiting> waiting,
      Predicate<MemberId> current,
      boolean keepsMore,
      Predicate<MemberId> isWitness) {
    Predicate<MemberId> counts = m -> m.equals(self) || current.test(m);
    List<MemberId> learners = new ArrayList<>();
    boolean complete = true;
    for (NodeId node : wanted) {
      Optional<MemberId> voter =
          now.voters().stream().filter(v -> GroupSpec.node(v).equals(node)).findFirst();
      if (voter.isPresent()) {
        boolean another = waiting.stream().anyMatch(w -> GroupSpec.node(w.member()).equals(node));
        if (another && !counts.test(voter.get()) && now.without(voter.get()).majority(counts)) {
          // Its node has nothing of what that one had: first that goes, then the other comes.
          return new MemberPlan(learners, Optional.of(now.without(voter.get())), Optional.empty());
        }
        continue;
      }
      complete = false;
      for (Waiting w : waiting) {
        if (GroupSpec.node(w.member()).equals(node)) {
          learners.add(w.member());
          Membership more = now.with(w.member());
          if (counts.test(w.member()) && more.majority(counts)) {
            return new MemberPlan(learners, Optional.of(more), Optional.empty());
          }
        }
      }
    }
    if (!complete) {
      return new MemberPlan(learners, Optional.empty(), Optional.empty());
    }
    boolean mayGo =
        !keepsMore
            || now.voters().stream()
                .filter(v -> wanted.contains(GroupSpec.node(v)))
                .allMatch(counts);
    MemberPlan fewer = mayGo ? fewer(now, self, wanted, counts, isWitness) : DONE;
    boolean inVain =
        waiting.stream()
            .anyMatch(w -> w.view() >= now.view() && !wanted.contains(GroupSpec.node(w.member())));
    return fewer.equals(DONE) && inVain && now.majority(counts)
        ? new MemberPlan(List.of(), Optional.of(now.again()), Optional.empty())
        : fewer;
  }

  private static MemberPlan fewer(
      Membership now,
      MemberId self,
      Collection<NodeId> wanted,
      Predicate<MemberId> counts,
      Predicate<MemberId> isWitness) {
    TreeSet<MemberId> surplus = new TreeSet<>(now.voters());
    surplus.removeIf(v -> wanted.contains(GroupSpec.node(v)));
    Optional<MemberId> lost = surplus.stream().filter(v -> !counts.test(v)).findFirst();
    Optional<MemberId> other = surplus.stream().filter(v -> !v.equals(self)).findFirst();
    Optional<MemberId> going = lost.or(() -> other);
    if (going.isPresent()) {
      Membership fewer = now.without(going.get());
      return fewer.majority(counts)
          ? new MemberPlan(List.of(), Optional.of(fewer), Optional.empty())
          : DONE;
    }
    return surplus.isEmpty()
        ? DONE
        : new MemberPlan(
            List.of(),
            Optional.empty(),
            now.voters().stream()
                .filter(v -> !v.equals(self) && counts.test(v) && !isWitness.test(v))
                .findFirst());
  }
}
