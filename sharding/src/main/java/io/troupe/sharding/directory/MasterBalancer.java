package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.LeadershipTransferRequest;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tracks each partition's master from the masters' reports, sent every second, and chooses
 * hand-overs: manual ones first, then those into the first site of a volume, then those that
 * balance the load. Pure, and in memory only.
 *
 * <p>Balancing is deliberately slow, because a hand-over pauses the partition. One partition moves
 * at a time, and only to a node with at least two masterships fewer, so balancing never moves it
 * back. A cooldown follows, which is longer after a manual move.
 */
final class MasterBalancer {
  /** An older report may no longer name the current master. */
  private static final Duration REPORT_TTL = Duration.ofSeconds(5);

  /**
   * How long the last known master still counts, so that a slow failover or hand-over neither
   * distorts the load nor hides which node lost the partition.
   */
  private static final Duration REPORT_RETENTION = Duration.ofMinutes(1);

  /** How long a master is asked to hand over. After that, the request must be repeated. */
  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration COOLDOWN = Duration.ofMinutes(10);
  private static final Duration MANUAL_MOVE_COOLDOWN = Duration.ofHours(1);

  /**
   * Exceeds the time for which a member with an unreadable record waits before handing over again,
   * during which it would return errors.
   */
  private static final Duration RESIGNATION_BACKOFF = Duration.ofMinutes(15);

  /** A member that declines a partition reports that within this time. */
  private static final Duration MIN_RETURN_DELAY = Duration.ofSeconds(5);

  /** The time between two attempts to return a master to its site. */
  private static final Duration RETURN_INTERVAL = Duration.ofSeconds(10);

  private static final int QUICK_RETURN_ATTEMPTS = 12;
  private static final Duration SLOW_RETURN_INTERVAL = Duration.ofMinutes(2);

  /** A cluster with more groups than this moves masters proportionally more often. */
  private static final int GROUPS_PER_MOVE = 32;

  private static final Duration EXPIRY_INTERVAL = Duration.ofMillis(500);

  private record Report(PartitionStatus status, Instant at) {
    boolean isOlderThan(Duration age, Instant now) {
      return now.isAfter(at.plus(age));
    }
  }

  private record ManualMove(NodeId to, Instant until) {}

  /** The interval between balancing moves; zero disables them. */
  private final Duration interval;

  private final Map<PartitionId, Report> reports = new HashMap<>();

  /** The same reports by master, so that answering one costs no pass over all. */
  private final Map<NodeId, Map<PartitionId, Report>> byMaster = new HashMap<>();

  /**
   * The last reported size of each set, kept because a new or departing master does not know it.
   */
  private final Map<PartitionId, Long> bytes = new HashMap<>();

  private final BackfillTimeEstimator backfillTimes = new BackfillTimeEstimator();
  private final Map<PartitionId, ManualMove> manualMoves = new HashMap<>();
  private final Map<PartitionId, Instant> cooldowns = new HashMap<>();

  /**
   * A request to return a master to its site, or to move it off a host in maintenance.
   *
   * @param failures the number of requests before it that had no effect
   */
  private record ReturnAttempt(NodeId to, Instant at, int failures) {
    /**
     * A failed hand-over pauses the partition, so retries become rare if the site cannot take over.
     */
    Instant retryAt() {
      return at.plus(failures < QUICK_RETURN_ATTEMPTS ? RETURN_INTERVAL : SLOW_RETURN_INTERVAL);
    }
  }

  private final Map<PartitionId, ReturnAttempt> lastReturns = new HashMap<>();

  /** Unlike the other cooldowns, these are not cancelled by a restart. */
  private final Map<PartitionId, Instant> manualCooldowns = new HashMap<>();

  /**
   * A hand-over that a master was asked to perform.
   *
   * @param until the deadline after which it counts as failed, because the successor lagged
   */
  private record PendingHandover(NodeId to, Instant until) {}

  private final Map<PartitionId, PendingHandover> pendingHandovers = new HashMap<>();

  /** A master that lost a partition without being asked to hand it over. */
  private record Resignation(PartitionId partition, NodeId master) {}

  /**
   * The state of a member that has resigned.
   *
   * @param last when it last lost or declined the partition
   * @param returnDelay how long it must wait even if the master is in the wrong site. It doubles
   *     with each loss, because each failover pauses the partition.
   */
  private record Backoff(Instant last, Duration returnDelay) {
    Backoff lostAgain(Instant now) {
      return new Backoff(now, Collections.min(List.of(returnDelay.multipliedBy(2), COOLDOWN)));
    }
  }

  private final Map<Resignation, Backoff> resignations = new HashMap<>();

  /** The start time of each node's process. */
  private final Map<NodeId, Instant> startTimes = new HashMap<>();

  /** The start time of each node's process, if that start was a restart. */
  private final Map<NodeId, Instant> restarted = new HashMap<>();

  private Instant nextAt;
  private Instant expiredAt;

  MasterBalancer(Duration interval, Instant now) {
    this.interval = interval;
    this.expiredAt = now;
    this.nextAt = now.plus(interval);
  }

  void reported(List<PartitionStatus> partitions, Instant now) {
    for (PartitionStatus p : partitions) {
      Report before = reports.get(p.partition());
      if (before != null && p.epoch() > before.status().epoch()) {
        NodeId master = before.status().master();
        PendingHandover successor = pendingHandovers.remove(p.partition());
        if (successor != null && p.master().equals(successor.to())) {
          cooldowns.put(p.partition(), now.plus(COOLDOWN));
          lastReturns.remove(p.partition());
        } else if (successor == null && !p.master().equals(master)) {
          // With a pending hand-over, another member than the successor has won the election.
          resignations.merge(
              new Resignation(p.partition(), master),
              new Backoff(now, MIN_RETURN_DELAY),
              (earlier, first) -> earlier.lostAgain(now));
        }
      }
      // A hand-over has failed only if the old master still reports after the deadline.
      pendingHandovers.computeIfPresent(p.partition(), (k, h) -> now.isAfter(h.until()) ? null : h);
      // A lower epoch is a deposed master's late report, unless the newer master has gone silent.
      Report newest =
          before != null
                  && p.epoch() < before.status().epoch()
                  && !before.isOlderThan(REPORT_TTL, now)
              ? before
              : new Report(p, now);
      if (before != null) {
        reportsOf(before.status().master()).remove(p.partition());
      }
      reports.put(p.partition(), newest);
      reportsOf(newest.status().master()).put(p.partition(), newest);
      if (p.bytes() > 0) {
        bytes.put(p.partition(), p.bytes());
      }
      backfillTimes.reported(newest.status(), now);
    }
  }

  /**
   * Records the start time of a node's process. A restart explains why the node lost its
   * partitions, so the balancer may return them immediately. A node that keeps restarting has to
   * wait for their cooldown, because each of its crashes would cost another failover.
   */
  void recordStart(NodeId node, Instant at) {
    Instant before = startTimes.put(node, at);
    if (before == null || before.equals(at)) {
      return;
    }
    Instant previousRestart = restarted.put(node, at);
    if (previousRestart == null || at.isAfter(previousRestart.plus(COOLDOWN))) {
      cooldowns.keySet().removeIf(p -> hasResigned(p, node) || isLastKnownMaster(p, node));
    }
    resignations.keySet().removeIf(r -> r.master().equals(node));
    // Forget the node's reports, so that its successors' first reports record no resignation.
    reports.keySet().removeAll(reportsOf(node).keySet());
    byMaster.remove(node);
  }

  private Map<PartitionId, Report> reportsOf(NodeId master) {
    return byMaster.computeIfAbsent(master, _ -> new HashMap<>());
  }

  /** Records that a node does not want to be master of these partitions now. */
  void declined(NodeId node, List<PartitionId> partitions, Instant now) {
    for (PartitionId partition : partitions) {
      resignations.merge(
          new Resignation(partition, node),
          new Backoff(now, MIN_RETURN_DELAY),
          (earlier, first) -> new Backoff(now, earlier.returnDelay()));
    }
  }

  private void expire(Instant now) {
    expiredAt = now;
    byMaster
        .values()
        .forEach(own -> own.values().removeIf(r -> r.isOlderThan(REPORT_RETENTION, now)));
    byMaster.values().removeIf(Map::isEmpty);
    reports.values().removeIf(r -> r.isOlderThan(REPORT_RETENTION, now));
    manualMoves.values().removeIf(a -> now.isAfter(a.until()));
    lastReturns.values().removeIf(r -> now.isAfter(r.retryAt().plus(REPORT_RETENTION)));

    cooldowns.values().removeIf(now::isAfter);
    manualCooldowns.values().removeIf(now::isAfter);
    resignations.values().removeIf(b -> now.isAfter(b.last().plus(RESIGNATION_BACKOFF)));
    pendingHandovers.keySet().retainAll(reports.keySet());
  }

  /** Drops expired state and returns the recent reports. */
  List<PartitionStatus> currentReports(Instant now) {
    expire(now);
    List<PartitionStatus> recent =
        reports.values().stream()
            .filter(r -> !r.isOlderThan(REPORT_TTL, now))
            .map(Report::status)
            .toList();
    backfillTimes.retain(
        recent.stream().map(PartitionStatus::partition).collect(Collectors.toSet()));
    return recent.stream().map(p -> backfillTimes.withEstimates(p, now)).toList();
  }

  /** The last reported size of a set, or 0 if there was no report. */
  long bytes(ReplicaSet set) {
    return bytes.getOrDefault(ReplicaSet.log(set.number()), 0L);
  }

  /** Requests a manual move of the master. */
  void requestMove(PartitionId partition, NodeId to, Instant now) {
    manualMoves.put(partition, new ManualMove(to, now.plus(HANDOVER_TIMEOUT)));
    manualCooldowns.put(partition, now.plus(MANUAL_MOVE_COOLDOWN));
  }

  /**
   * The hand-overs that a master should perform now.
   *
   * @param isInReport whether the report that is being answered lists a partition. A node's MRC and
   *     OSD report separately, and each ignores a hand-over of the other's partitions.
   * @param unreplicatedCounts the number of unreplicated partitions on each node
   * @param online whether a node has sent a recent heartbeat
   */
  List<LeadershipTransferRequest> handoversFor(
      ClusterPolicies policies,
      NodeId master,
      Predicate<PartitionId> isInReport,
      Map<NodeId, Long> unreplicatedCounts,
      Predicate<NodeId> online,
      Instant now) {
    if (now.isAfter(expiredAt.plus(EXPIRY_INTERVAL))) {
      expire(now);
    }
    List<PartitionStatus> own =
        reportsOf(master).values().stream()
            .filter(r -> !r.isOlderThan(REPORT_TTL, now))
            .map(Report::status)
            .filter(p -> isInReport.test(p.partition()))
            .toList();
    List<LeadershipTransferRequest> handovers = new ArrayList<>();
    for (PartitionStatus p : own) {
      ManualMove a = manualMoves.get(p.partition());
      if (a != null && !a.to().equals(master)) {
        handovers.add(new LeadershipTransferRequest(p.partition(), a.to()));
      }
    }

    Instant until = now.plus(HANDOVER_TIMEOUT);
    for (PartitionStatus p : own) {
      if (!policies.sitesOf(p.partition()).isPrimary(policies.siteOf(master))
          && !manualCooldowns.containsKey(p.partition())
          && isReturnDue(p.partition(), now)) {
        returnTarget(
                policies,
                p,
                masterCounts(unreplicatedCounts),
                online.and(n -> mayReturnTo(p.partition(), n, now)))
            .ifPresent(to -> handovers.add(attempt(p.partition(), to, now)));
      }
    }
    if (handovers.isEmpty() && !interval.isZero() && !now.isBefore(nextAt)) {
      balance(policies, own, masterCounts(unreplicatedCounts), online)
          .ifPresent(
              h -> {
                nextAt =
                    now.plus(interval.dividedBy(Math.max(1, reports.size() / GROUPS_PER_MOVE)));
                cooldowns.put(h.partition(), until); // extended once the hand-over succeeds
                handovers.add(h);
              });
    }
    handovers.forEach(h -> pendingHandovers.put(h.partition(), new PendingHandover(h.to(), until)));
    return handovers;
  }

  /**
   * Like {@link #handoversFor}, for a master in maintenance or with broken links. It hands over
   * everything, to another site if necessary.
   */
  List<LeadershipTransferRequest> evacuationsFor(
      ClusterPolicies policies,
      List<PartitionStatus> own,
      Map<NodeId, Long> unreplicatedCounts,
      Predicate<NodeId> online,
      Instant now) {
    List<LeadershipTransferRequest> handovers = new ArrayList<>();
    for (PartitionStatus p : own) {
      manualMoves.remove(p.partition());
      if (isReturnDue(p.partition(), now)) {
        Map<NodeId, Long> counts = masterCounts(unreplicatedCounts);
        Predicate<NodeId> eligible = online.and(n -> mayReturnTo(p.partition(), n, now));
        returnTarget(policies, p, counts, eligible)
            .or(() -> returnTarget(ClusterPolicies.NONE, p, counts, eligible))
            .ifPresent(to -> handovers.add(attempt(p.partition(), to, now)));
      }
    }
    return handovers;
  }

  private LeadershipTransferRequest attempt(PartitionId partition, NodeId to, Instant now) {
    lastReturns.merge(
        partition,
        new ReturnAttempt(to, now, 0),
        (last, first) -> new ReturnAttempt(to, now, last.failures() + 1));
    // The next choice counts this hand-over as load.
    pendingHandovers.put(partition, new PendingHandover(to, now.plus(HANDOVER_TIMEOUT)));
    return new LeadershipTransferRequest(partition, to);
  }

  /**
   * Counts the masterships of each node. A partition being handed over counts for its destination.
   */
  private Map<NodeId, Long> masterCounts(Map<NodeId, Long> unreplicatedCounts) {
    Map<NodeId, Long> counts = new HashMap<>(unreplicatedCounts);
    byMaster.forEach((master, own) -> counts.merge(master, (long) own.size(), Long::sum));
    pendingHandovers.forEach(
        (partition, handover) -> {
          Report report = reports.get(partition);
          if (report != null) {
            counts.merge(report.status().master(), -1L, Long::sum);
            counts.merge(handover.to(), 1L, Long::sum);
          }
        });
    return counts;
  }

  /**
   * The member with the fewest masterships among those that may become master. A member that has
   * resigned comes last.
   */
  private Optional<NodeId> successor(
      ClusterPolicies policies,
      PartitionStatus p,
      Map<NodeId, Long> counts,
      Predicate<NodeId> eligible) {
    SiteList sites = policies.sitesOf(p.partition());
    return p.members().stream()
        .filter(MemberStatus::isCompleteReplica)
        .map(MemberStatus::node)
        .filter(eligible)
        .filter(n -> sites.isPrimary(policies.siteOf(n)))
        .min(
            Comparator.comparing((NodeId n) -> hasResigned(p.partition(), n))
                .thenComparingLong(n -> counts.getOrDefault(n, 0L)));
  }

  private boolean isReturnDue(PartitionId partition, Instant now) {
    ReturnAttempt last = lastReturns.get(partition);
    return last == null || now.isAfter(last.retryAt());
  }

  /**
   * Avoids the target of the previous attempt. A member with a full disk, for example, has the
   * fewest masterships but never takes over.
   */
  private Optional<NodeId> returnTarget(
      ClusterPolicies policies,
      PartitionStatus p,
      Map<NodeId, Long> counts,
      Predicate<NodeId> eligible) {
    ReturnAttempt last = lastReturns.get(p.partition());
    return successor(policies, p, counts, eligible.and(n -> last == null || !n.equals(last.to())))
        .or(() -> successor(policies, p, counts, eligible));
  }

  private Optional<LeadershipTransferRequest> balance(
      ClusterPolicies policies,
      List<PartitionStatus> own,
      Map<NodeId, Long> counts,
      Predicate<NodeId> online) {
    for (PartitionStatus p : own) {
      long masterLoad = counts.getOrDefault(p.master(), 0L);
      Optional<NodeId> fewest =
          successor(policies, p, counts, online.and(n -> !hasResigned(p.partition(), n)));
      if (!cooldowns.containsKey(p.partition())
          && !manualCooldowns.containsKey(p.partition())
          && !lastReturns.containsKey(p.partition())
          && !isBackfillingSet(p)
          && fewest.isPresent()
          && counts.getOrDefault(fewest.get(), 0L) + 2 <= masterLoad) {
        return Optional.of(new LeadershipTransferRequest(p.partition(), fewest.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether a set is backfilling. It is not moved then, since a new master would have to rediscover
   * the missing data.
   */
  private static boolean isBackfillingSet(PartitionStatus p) {
    return ReplicaSet.ofLog(p.partition()) != 0
        && p.members().stream().anyMatch(m -> !m.votes() || m.percent() < 100);
  }

  private boolean hasResigned(PartitionId partition, NodeId node) {
    return resignations.containsKey(new Resignation(partition, node));
  }

  private boolean mayReturnTo(PartitionId partition, NodeId node, Instant now) {
    Backoff backoff = resignations.get(new Resignation(partition, node));
    return backoff == null || !now.isBefore(backoff.last().plus(backoff.returnDelay()));
  }

  private boolean isLastKnownMaster(PartitionId partition, NodeId node) {
    Report report = reports.get(partition);
    return report != null && report.status().master().equals(node);
  }
}
