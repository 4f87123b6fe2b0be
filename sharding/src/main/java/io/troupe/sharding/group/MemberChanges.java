package io.troupe.sharding.group;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMember;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the {@link MemberPlan} while this node's member is master. Before each change it commits
 * an empty proposal to see which members still respond.
 */
final class MemberChanges {
  private static final Logger LOG = LoggerFactory.getLogger(MemberChanges.class);

  /** Learners announce themselves every second. */
  private static final long FORGET_NANOS = Duration.ofSeconds(10).toNanos();

  /** The time allowed for closing the data outside the log before the request is repeated. */
  private static final long CLOSE_NANOS = Duration.ofSeconds(15).toNanos();

  /** How long a master waits for its successor. */
  private static final long HAND_OVER_NANOS = Duration.ofSeconds(2).toNanos();

  private record Heard(MemberPlan.Waiting waiting, int percent, long at) {}

  private final MemberId self;
  private final Predicate<MemberId> isWitness;
  private final Map<NodeId, Heard> heard = new HashMap<>();
  private List<NodeId> wanted = List.of();
  private Set<MemberId> learners = Set.of();
  private boolean waiting;

  /** The requested next master, if any. */
  private Optional<NodeId> successor = Optional.empty();

  private Optional<Long> handingOverSince = Optional.empty();

  /** When this master started closing in order to hand over. */
  private Optional<Long> closingSince = Optional.empty();

  /**
   * The next member to remove. It is published first, and then the others' readiness is checked
   * again.
   */
  private Optional<NodeId> leaving = Optional.empty();

  /** Incremented in each epoch, to recognize late callbacks. */
  private int round;

  /** The index of the empty proposal, which responsive members have; 0 if there is none. */
  private long probe;

  MemberChanges(MemberId self, Predicate<MemberId> isWitness) {
    this.self = self;
    this.isWitness = isWitness;
  }

  /** Sets the desired voters. An empty list keeps the current ones. */
  void want(List<NodeId> nodes) {
    wanted = nodes;
  }

  /** Requests a hand-over to a member, if it responds. */
  void moveTo(NodeId node) {
    successor = Optional.of(node);
  }

  void heard(MemberPlan.Waiting waiting, int percent, long nowNanos) {
    heard.put(GroupSpec.node(waiting.member()), new Heard(waiting, percent, nowNanos));
  }

  /** Resets the state for a new epoch, whose log has no learners yet. */
  void begin() {
    round++;
    learners = Set.of();
    waiting = false;
    probe = 0;
    successor = Optional.empty();
    handingOverSince = Optional.empty();
    closingSince = Optional.empty();
    leaving = Optional.empty();
  }

  Optional<NodeId> leaving() {
    return leaving;
  }

  /**
   * Performs the next step, if any. Called periodically while the member serves.
   *
   * @param ready whether a member has all of the group's data outside the log
   * @param leaves closes that data cleanly before another member becomes master
   */
  void work(
      GroupMember member,
      Predicate<MemberId> ready,
      Optional<Consumer<NodeId>> leaves,
      long nowNanos) {
    Membership now = member.committedMembership();
    heard
        .values()
        .removeIf(
            h -> nowNanos - h.at() > FORGET_NANOS || now.voters().contains(h.waiting().member()));
    if (handingOverSince.isPresent()) {
      if (nowNanos - handingOverSince.get() > HAND_OVER_NANOS) {
        // The successor is unresponsive. Cancel the transfer, which blocks all proposals.
        member.transfer(self);
        handingOverSince = Optional.empty();
        successor = Optional.empty();
      }
      return;
    }
    boolean whole = ready.test(self);
    if (!whole && successor.isEmpty()) {
      leaving = waiting ? leaving : Optional.empty();
      return; // this master is incomplete, so the others may have to continue without it
    }
    boolean nothing = isDone(now) && learners.isEmpty() && heard.isEmpty() && successor.isEmpty();
    if (waiting || nothing || !now.equals(member.membership())) {
      leaving = waiting || !nothing ? leaving : Optional.empty();
      return;
    }
    long asked = probe;
    probe = 0;
    Predicate<MemberId> answers =
        m -> asked > 0 && member.match(m).orElse(0L) >= asked && ready.test(m);
    MemberPlan plan =
        MemberPlan.next(
            now,
            self,
            wanted.isEmpty() ? nodesOf(now) : wanted,
            heard.values().stream().map(Heard::waiting).toList(),
            answers,
            leaves.isPresent(),
            isWitness);
    feed(member, Set.copyOf(plan.learners()));
    Optional<NodeId> before = leaving;
    if (asked > 0) {
      leaving = plan.change().filter(m -> whole && leaves.isPresent()).flatMap(m -> gone(now, m));
    }
    if (plan.change().isPresent() && whole && leaving.isPresent() && !leaving.equals(before)) {
      ask(member);
    } else if (plan.change().isPresent() && whole) {
      change(member, plan.change().get());
    } else if (asked > 0 && (plan.successor().isPresent() || successor.isPresent())) {
      Optional<MemberId> named =
          now.voters().stream()
              .filter(v -> successor.filter(GroupSpec.node(v)::equals).isPresent())
              .filter(answers)
              .findFirst();
      successor = Optional.empty();
      if (named.isPresent() || leaves.isEmpty()) {
        named.or(plan::successor).ifPresent(to -> handOver(member, to, nowNanos));
      } else if (closingSince.isEmpty() || nowNanos - closingSince.get() > CLOSE_NANOS) {
        closingSince = Optional.of(nowNanos);
        plan.successor().ifPresent(to -> leaves.get().accept(GroupSpec.node(to)));
      }
    } else if (asked == 0) {
      ask(member);
    }
  }

  private static Optional<NodeId> gone(Membership now, Membership next) {
    return now.voters().stream()
        .filter(v -> !next.voters().contains(v))
        .map(GroupSpec::node)
        .findFirst();
  }

  private void handOver(GroupMember member, MemberId to, long nowNanos) {
    handingOverSince = Optional.of(nowNanos);
    member.transfer(to);
  }

  private boolean isDone(Membership now) {
    return wanted.isEmpty() || Set.copyOf(nodesOf(now)).equals(Set.copyOf(wanted));
  }

  private static List<NodeId> nodesOf(Membership membership) {
    return membership.voters().stream().map(GroupSpec::node).toList();
  }

  private void feed(GroupMember member, Set<MemberId> next) {
    Set<MemberId> before = learners;
    learners = next;
    next.stream().filter(m -> !before.contains(m)).forEach(m -> member.learner(m, true));
    before.stream().filter(m -> !next.contains(m)).forEach(m -> member.learner(m, false));
  }

  private void ask(GroupMember member) {
    int asking = round;
    waiting = true;
    var unused =
        member
            .propose(new WriteBatch())
            .whenComplete(
                (index, failure) -> {
                  if (asking == round) {
                    waiting = false;
                    probe = failure == null ? index : 0;
                  }
                });
  }

  private void change(GroupMember member, Membership next) {
    int asking = round;
    waiting = true;
    LOG.info("member={} event=changing-members to={}", self, next);
    var unused =
        member
            .changeMembership(next)
            .whenComplete(
                (index, failure) -> {
                  waiting &= asking != round;
                  if (failure != null) {
                    LOG.info(
                        "member={} event=members-not-changed why={}", self, failure.toString());
                  }
                });
  }

  /**
   * Returns the progress of all members.
   *
   * @param share the percentage that a member has of the group's data outside the log
   */
  GroupStatus status(GroupMember member, ToIntFunction<MemberId> share) {
    Membership now = member.committedMembership();
    Predicate<MemberId> votes = now.voters()::contains;
    List<MemberId> all = new ArrayList<>(now.voters());
    learners.stream().filter(votes.negate()).forEach(all::add);
    return new GroupStatus(
        now.view(),
        all.stream()
            .map(
                m -> {
                  NodeId node = GroupSpec.node(m);
                  int percent = Math.min(share.applyAsInt(m), percent(member, m));
                  return new MemberStatus(node, votes.test(m), percent, 0, isWitness.test(m));
                })
            .toList());
  }

  private int percent(GroupMember member, MemberId of) {
    long last = member.last();
    long match = of.equals(self) ? last : member.match(of).orElse(0L);
    if (match > 0) {
      return match + GroupMember.ON_ITS_WAY >= last ? 100 : (int) (100 * match / last);
    }
    return Optional.ofNullable(heard.get(GroupSpec.node(of))).map(Heard::percent).orElse(0);
  }
}
