package io.troupe.sharding.group;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ReplicationGroupMember;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the {@link MembershipChangePlan} while this node's member is master. Before each change
 * it commits an empty proposal to see which members still respond.
 */
final class MembershipChangeExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipChangeExecutor.class);

  /** Learners announce themselves every second. */
  private static final long LEARNER_TIMEOUT_NANOS = Duration.ofSeconds(10).toNanos();

  /** The time allowed for closing the data outside the log before the request is repeated. */
  private static final long CLOSE_NANOS = Duration.ofSeconds(15).toNanos();

  /** How long a master waits for its successor. */
  private static final long HAND_OVER_NANOS = Duration.ofSeconds(2).toNanos();

  /**
   * A member counts as up to date if it has what the log had this many ticks ago, about a second. A
   * distant member of a busy group always lacks the entries in flight.
   */
  private static final int IN_FLIGHT_TICKS = 5;

  private record Announcement(MembershipChangePlan.Learner learner, int percent, long at) {}

  private final GroupMemberId self;
  private final Predicate<GroupMemberId> isWitness;
  private final Map<NodeId, Announcement> announcements = new HashMap<>();

  /** The log's last index at each recent tick, oldest first. */
  private final Deque<Long> recentLastIndices = new ArrayDeque<>();

  private List<NodeId> wanted = List.of();
  private Set<GroupMemberId> learners = Set.of();
  private boolean waiting;

  /** The requested next master, if any. */
  private Optional<NodeId> successor = Optional.empty();

  private Runnable onDeclined = () -> {};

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

  private long probeSentAtNanos;

  MembershipChangeExecutor(GroupMemberId self, Predicate<GroupMemberId> isWitness) {
    this.self = self;
    this.isWitness = isWitness;
  }

  /** Sets the desired voters. An empty list keeps the current ones. */
  void setDesiredMembers(List<NodeId> nodes) {
    wanted = nodes;
  }

  /** Requests a hand-over to a member, if it responds. */
  void moveTo(NodeId node, Runnable onDeclined) {
    successor = Optional.of(node);
    this.onDeclined = onDeclined;
  }

  private void decline() {
    onDeclined.run();
    onDeclined = () -> {};
  }

  void onLearnerAnnounced(MembershipChangePlan.Learner learner, int percent, long nowNanos) {
    announcements.put(
        ReplicationGroupSpec.node(learner.member()), new Announcement(learner, percent, nowNanos));
  }

  /** Resets the state for a new epoch, whose log has no learners yet. */
  void onNewEpoch() {
    round++;
    recentLastIndices.clear();
    onDeclined = () -> {};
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
   * @param beforeHandOver closes that data cleanly before another member becomes master
   */
  void step(
      ReplicationGroupMember member,
      Predicate<GroupMemberId> ready,
      Optional<Consumer<NodeId>> beforeHandOver,
      long nowNanos) {
    VoterConfiguration now = member.committedMembership();
    member.setMembershipSettled(isDone(now));
    announcements
        .values()
        .removeIf(
            h ->
                nowNanos - h.at() > LEARNER_TIMEOUT_NANOS
                    || now.voters().contains(h.learner().member()));
    if (handingOverSince.isPresent()) {
      if (nowNanos - handingOverSince.get() > HAND_OVER_NANOS) {
        // The successor is unresponsive. Cancel the transfer, which blocks all proposals.
        member.transfer(self);
        handingOverSince = Optional.empty();
        successor = Optional.empty();
        decline();
      }
      return;
    }
    boolean selfComplete = ready.test(self);
    if (!selfComplete && successor.isEmpty()) {
      leaving = waiting ? leaving : Optional.empty();
      probe = 0;
      return; // this master is incomplete, so the others may have to continue without it
    }
    boolean idle =
        isDone(now) && learners.isEmpty() && announcements.isEmpty() && successor.isEmpty();
    if (waiting || idle || !now.equals(member.membership())) {
      leaving = waiting || !idle ? leaving : Optional.empty();
      probe = 0; // a reply to it would say nothing about a member at a later step

      return;
    }
    long probeIndex = probe;
    Predicate<GroupMemberId> responsive =
        m -> probeIndex > 0 && member.matchIndex(m).orElse(0L) >= probeIndex && ready.test(m);
    MembershipChangePlan plan =
        MembershipChangePlan.next(
            now,
            self,
            wanted.isEmpty() ? nodesOf(now) : wanted,
            announcements.values().stream().map(Announcement::learner).toList(),
            responsive,
            beforeHandOver.isPresent(),
            isWitness);
    setLearners(member, Set.copyOf(plan.learners()));
    if (nowNanos - probeSentAtNanos < HAND_OVER_NANOS && needsProbeReply(member, now, plan)) {
      return; // a majority commits the probe before a distant or busy member has answered
    }
    probe = 0;
    Optional<NodeId> before = leaving;
    if (probeIndex > 0) {
      leaving =
          plan.change()
              .filter(m -> selfComplete && beforeHandOver.isPresent())
              .flatMap(m -> removedNode(now, m));
    }
    if (plan.change().isPresent()
        && selfComplete
        && leaving.isPresent()
        && !leaving.equals(before)) {
      sendProbe(member, nowNanos);
    } else if (plan.change().isPresent() && selfComplete) {
      change(member, plan.change().get());
    } else if (probeIndex > 0 && (plan.successor().isPresent() || successor.isPresent())) {
      Optional<GroupMemberId> named =
          now.voters().stream()
              .filter(v -> successor.filter(ReplicationGroupSpec.node(v)::equals).isPresent())
              .filter(responsive)
              .findFirst();
      successor = Optional.empty();
      if (named.isEmpty()) {
        decline();
      }
      if (named.isPresent() || beforeHandOver.isEmpty()) {
        named.or(plan::successor).ifPresent(to -> handOver(member, to, nowNanos));
      } else if (closingSince.isEmpty() || nowNanos - closingSince.get() > CLOSE_NANOS) {
        closingSince = Optional.of(nowNanos);
        plan.successor()
            .ifPresent(to -> beforeHandOver.get().accept(ReplicationGroupSpec.node(to)));
      }
    } else if (probeIndex == 0) {
      sendProbe(member, nowNanos);
    }
  }

  /** Whether a missing reply to the probe may be all that prevents the next step. */
  private boolean needsProbeReply(
      ReplicationGroupMember member, VoterConfiguration now, MembershipChangePlan plan) {
    Stream<GroupMemberId> lacking =
        Stream.concat(now.voters().stream(), learners.stream())
            .filter(m -> !m.equals(self) && member.matchIndex(m).orElse(0L) < probe);
    return successor.isPresent()
        ? lacking.map(ReplicationGroupSpec::node).anyMatch(successor.get()::equals)
        : plan.change().isEmpty() && plan.successor().isEmpty() && lacking.findAny().isPresent();
  }

  private static Optional<NodeId> removedNode(VoterConfiguration now, VoterConfiguration next) {
    return now.voters().stream()
        .filter(v -> !next.voters().contains(v))
        .map(ReplicationGroupSpec::node)
        .findFirst();
  }

  private void handOver(ReplicationGroupMember member, GroupMemberId to, long nowNanos) {
    handingOverSince = Optional.of(nowNanos);
    member.transfer(to);
  }

  private boolean isDone(VoterConfiguration now) {
    return wanted.isEmpty() || Set.copyOf(nodesOf(now)).equals(Set.copyOf(wanted));
  }

  private static List<NodeId> nodesOf(VoterConfiguration membership) {
    return membership.voters().stream().map(ReplicationGroupSpec::node).toList();
  }

  private void setLearners(ReplicationGroupMember member, Set<GroupMemberId> next) {
    Set<GroupMemberId> before = learners;
    learners = next;
    next.stream().filter(m -> !before.contains(m)).forEach(m -> member.setLearner(m, true));
    before.stream().filter(m -> !next.contains(m)).forEach(m -> member.setLearner(m, false));
  }

  private void sendProbe(ReplicationGroupMember member, long nowNanos) {
    probeSentAtNanos = nowNanos;
    int startRound = round;
    waiting = true;
    var unused =
        member
            .propose(new WriteBatch())
            .whenComplete(
                (index, failure) -> {
                  if (startRound == round) {
                    waiting = false;
                    probe = failure == null ? index : 0;
                  }
                });
  }

  private void change(ReplicationGroupMember member, VoterConfiguration next) {
    int startRound = round;
    waiting = true;
    LOG.info("member={} event=changing-members to={}", self, next);
    var unused =
        member
            .changeMembership(next)
            .whenComplete(
                (index, failure) -> {
                  waiting &= startRound != round;
                  if (failure != null) {
                    LOG.info(
                        "member={} event=members-not-changed why={}", self, failure.toString());
                  }
                });
  }

  /**
   * Returns the progress of all members. Called once per tick.
   *
   * @param backfillPercent the percentage that a member has of the group's data outside the log
   */
  ReplicationGroupStatus status(
      ReplicationGroupMember member, ToIntFunction<GroupMemberId> backfillPercent) {
    VoterConfiguration now = member.committedMembership();
    recentLastIndices.add(member.lastIndex());
    if (recentLastIndices.size() > IN_FLIGHT_TICKS) {
      recentLastIndices.remove();
    }
    Predicate<GroupMemberId> votes = now.voters()::contains;
    List<GroupMemberId> all = new ArrayList<>(now.voters());
    learners.stream().filter(votes.negate()).forEach(all::add);
    return new ReplicationGroupStatus(
        now.view(),
        all.stream()
            .map(
                m -> {
                  NodeId node = ReplicationGroupSpec.node(m);
                  int percent = Math.min(backfillPercent.applyAsInt(m), percent(member, m));
                  return new MemberStatus(node, votes.test(m), percent, 0, isWitness.test(m));
                })
            .toList());
  }

  private int percent(ReplicationGroupMember member, GroupMemberId of) {
    long last = member.lastIndex();
    long match = of.equals(self) ? last : member.matchIndex(of).orElse(0L);
    if (match > 0) {
      return match + ReplicationGroupMember.MAX_CAUGHT_UP_LAG >= recentLastIndices.getFirst()
          ? 100
          : (int) (100 * match / last);
    }
    return Optional.ofNullable(announcements.get(ReplicationGroupSpec.node(of)))
        .map(Announcement::percent)
        .orElse(0);
  }
}
