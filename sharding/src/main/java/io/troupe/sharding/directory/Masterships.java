package io.troupe.sharding.directory;

import io.troupe.actors.directory.Handover;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Tracks each partition's master from the masters' reports, sent every second, and chooses
 * hand-overs: manual ones first, then those that balance the load. Pure, and in memory only.
 *
 * <p>Balancing is deliberately slow, because a hand-over pauses the partition. One partition moves
 * at a time, and only to a node with at least two masterships fewer, so balancing never moves it
 * back. A cooldown follows, which is longer after a manual move.
 */
final class Masterships {
  /** An older report may no longer name the current master. */
  private static final Duration COUNTS = Duration.ofSeconds(5);

  /** How long a master is asked to hand over. After that, the request must be repeated. */
  private static final Duration TRIED = Duration.ofSeconds(30);

  private static final Duration RESTS = Duration.ofMinutes(10);
  private static final Duration RESTS_WHERE_ASKED = Duration.ofHours(1);

  /**
   * Exceeds the time for which a member with an unreadable record waits before handing over again,
   * during which it would return errors.
   */
  private static final Duration SPARED = Duration.ofMinutes(15);

  private record Heard(PartitionStatus status, Instant at) {}

  private record Asked(NodeId to, Instant until) {}

  /** The interval between balancing moves; zero disables them. */
  private final Duration pace;

  private final Map<PartitionId, Heard> heard = new HashMap<>();

  /**
   * The last reported size of each set, kept because a new or departing master does not know it.
   */
  private final Map<PartitionId, Long> bytes = new HashMap<>();

  private final FillingTimes filling = new FillingTimes();
  private final Map<PartitionId, Asked> asked = new HashMap<>();
  private final Map<PartitionId, Instant> rests = new HashMap<>();

  /**
   * A hand-over that a master was asked to perform.
   *
   * @param until the deadline after which it counts as failed, because the successor lagged
   */
  private record Told(NodeId to, Instant until) {}

  private final Map<PartitionId, Told> told = new HashMap<>();

  /** A master that gave up a partition without being asked. */
  private record Left(NodeId master, Instant until) {}

  private final Map<PartitionId, Left> left = new HashMap<>();

  /** The start time of each node's process. */
  private final Map<NodeId, Instant> began = new HashMap<>();

  /** The start time of each node's process, if that start was a restart. */
  private final Map<NodeId, Instant> restarted = new HashMap<>();

  private Instant nextAt;

  Masterships(Duration pace, Instant now) {
    this.pace = pace;
    this.nextAt = now.plus(pace);
  }

  void reported(List<PartitionStatus> partitions, Instant now) {
    for (PartitionStatus p : partitions) {
      Heard before = heard.get(p.partition());
      if (before != null && p.epoch() > before.status().epoch()) {
        NodeId master = before.status().master();
        Told successor = told.remove(p.partition());
        if (successor != null && p.master().equals(successor.to())) {
          rests.merge(p.partition(), now.plus(RESTS), (a, b) -> a.isAfter(b) ? a : b);
        } else if (!p.master().equals(master)) {
          left.put(p.partition(), new Left(master, now.plus(SPARED)));
        }
      }
      Heard newest =
          before != null && p.epoch() < before.status().epoch() ? before : new Heard(p, now);
      heard.put(p.partition(), newest);
      if (p.bytes() > 0) {
        bytes.put(p.partition(), p.bytes());
      }
      filling.reported(newest.status(), now);
    }
  }

  /**
   * Records the start time of a node's process. A restart explains why the node lost its
   * partitions, so the balancer may return them immediately. A node that keeps restarting has to
   * wait for their cooldown, because each of its crashes would cost another failover.
   */
  void began(NodeId node, Instant at) {
    Instant before = began.put(node, at);
    if (before == null || before.equals(at)) {
      return;
    }
    Instant previousRestart = restarted.put(node, at);
    if (previousRestart == null || at.isAfter(previousRestart.plus(RESTS))) {
      rests.keySet().removeIf(partition -> hasLeft(partition, node));
    }
    left.values().removeIf(l -> l.master().equals(node));
  }

  /** Drops expired state and returns the recent reports. */
  List<PartitionStatus> now(Instant now) {
    heard.values().removeIf(h -> now.isAfter(h.at().plus(COUNTS)));
    asked.values().removeIf(a -> now.isAfter(a.until()));
    rests.values().removeIf(now::isAfter);
    left.values().removeIf(l -> now.isAfter(l.until()));
    told.keySet().retainAll(heard.keySet());
    told.values().removeIf(t -> now.isAfter(t.until()));
    filling.retain(heard.keySet());
    return heard.values().stream().map(h -> filling.of(h.status(), now)).toList();
  }

  /** The last reported size of a set, or 0 if there was no report. */
  long bytes(OsdSet set) {
    return bytes.getOrDefault(OsdSet.log(set.number()), 0L);
  }

  /** Requests a manual move of the master. */
  void ask(PartitionId partition, NodeId to, Instant now) {
    asked.put(partition, new Asked(to, now.plus(TRIED)));
    rests.put(partition, now.plus(RESTS_WHERE_ASKED));
  }

  /**
   * The hand-overs that a master should perform now.
   *
   * @param alone the number of unreplicated partitions on each node
   * @param online whether a node has sent a recent heartbeat
   */
  List<Handover> of(NodeId master, Map<NodeId, Long> alone, Predicate<NodeId> online, Instant now) {
    List<PartitionStatus> all = now(now);
    List<PartitionStatus> own = all.stream().filter(p -> p.master().equals(master)).toList();
    List<Handover> handovers = new ArrayList<>();
    for (PartitionStatus p : own) {
      Asked a = asked.get(p.partition());
      if (a != null && !a.to().equals(master)) {
        handovers.add(new Handover(p.partition(), a.to()));
      }
    }
    Instant until = now.plus(TRIED);
    if (handovers.isEmpty() && !pace.isZero() && !now.isBefore(nextAt)) {
      Map<NodeId, Long> counts = new HashMap<>(alone);
      // A partition being handed over counts for its destination.
      all.forEach(
          p -> {
            Told t = told.get(p.partition());
            counts.merge(t == null ? p.master() : t.to(), 1L, Long::sum);
          });
      balance(own, counts, online)
          .ifPresent(
              h -> {
                nextAt = now.plus(pace);
                rests.put(h.partition(), until); // extended once the hand-over succeeds
                handovers.add(h);
              });
    }
    handovers.forEach(h -> told.put(h.partition(), new Told(h.to(), until)));
    return handovers;
  }

  private Optional<Handover> balance(
      List<PartitionStatus> own, Map<NodeId, Long> counts, Predicate<NodeId> online) {
    for (PartitionStatus p : own) {
      long mine = counts.getOrDefault(p.master(), 0L);
      Optional<NodeId> fewest =
          p.members().stream()
              .filter(MemberStatus::isCompleteReplica)
              .map(MemberStatus::node)
              .filter(online)
              .filter(n -> !hasLeft(p.partition(), n))
              .min(Comparator.comparingLong(n -> counts.getOrDefault(n, 0L)));
      if (!rests.containsKey(p.partition())
          && !isFillingSet(p)
          && fewest.isPresent()
          && counts.getOrDefault(fewest.get(), 0L) + 2 <= mine) {
        return Optional.of(new Handover(p.partition(), fewest.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether a set is backfilling. It is not moved then, since a new master would have to rediscover
   * the missing data.
   */
  private static boolean isFillingSet(PartitionStatus p) {
    return OsdSet.ofLog(p.partition()) != 0
        && p.members().stream().anyMatch(m -> !m.votes() || m.percent() < 100);
  }

  private boolean hasLeft(PartitionId partition, NodeId node) {
    return Optional.ofNullable(left.get(partition))
        .filter(l -> l.master().equals(node))
        .isPresent();
  }
}
