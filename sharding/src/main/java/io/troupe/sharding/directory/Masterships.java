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
 * Who is master of which partition, as masters tell each second, and who is to be: whom people
 * asked for, and else whoever has the fewest. Pure, and in memory only.
 *
 * <p>The balance is slow on purpose: a hand-over is a pause. One partition at a time moves, and
 * only to a node that has at least two fewer, so that none ever goes back for the balance's sake;
 * then it rests, longer where people moved it.
 */
final class Masterships {
  /** What was not told again for so long may be another's by now. */
  private static final Duration COUNTS = Duration.ofSeconds(5);

  /** For so long a master is asked to hand over; who asked has to ask again then. */
  private static final Duration TRIED = Duration.ofSeconds(30);

  private static final Duration RESTS = Duration.ofMinutes(10);
  private static final Duration RESTS_WHERE_ASKED = Duration.ofHours(1);

  /**
   * Longer than a member that cannot read a record waits before it hands over again: until then it
   * would have to answer with failures.
   */
  private static final Duration SPARED = Duration.ofMinutes(15);

  private record Heard(PartitionStatus status, Instant at) {}

  private record Asked(NodeId to, Instant until) {}

  /** How often the balance moves one; zero: never. */
  private final Duration pace;

  private final Map<PartitionId, Heard> heard = new HashMap<>();

  /** Of sets; a master that has just begun, or is about to go, does not know it. */
  private final Map<PartitionId, Long> bytes = new HashMap<>();

  private final FillingTimes filling = new FillingTimes();
  private final Map<PartitionId, Asked> asked = new HashMap<>();
  private final Map<PartitionId, Instant> rests = new HashMap<>();

  /**
   * Who is to be master since the balance, or people, said so.
   *
   * @param until after that the master has not followed: who was to take it lacked something
   */
  private record Told(NodeId to, Instant until) {}

  private final Map<PartitionId, Told> told = new HashMap<>();

  /** A master that has left a partition to another by itself. */
  private record Left(NodeId master, Instant until) {}

  private final Map<PartitionId, Left> left = new HashMap<>();

  /** When the processes of nodes began. */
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
   * partitions, so the balance may return them at once. A node that keeps restarting has to wait
   * for their cooldown, because each of its crashes would cost another failover.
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

  /** What masters told lately. */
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

  /** How much a set holds, as a master told last; 0 where none has. */
  long bytes(OsdSet set) {
    return bytes.getOrDefault(OsdSet.log(set.number()), 0L);
  }

  /** Somebody wants that node to be master. */
  void ask(PartitionId partition, NodeId to, Instant now) {
    asked.put(partition, new Asked(to, now.plus(TRIED)));
    rests.put(partition, now.plus(RESTS_WHERE_ASKED));
  }

  /**
   * What a master is to hand over now.
   *
   * @param alone how many partitions without a log a node serves
   * @param online whether a node was heard of lately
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
      // One that is on its way counts where it goes to.
      all.forEach(
          p -> {
            Told t = told.get(p.partition());
            counts.merge(t == null ? p.master() : t.to(), 1L, Long::sum);
          });
      balance(own, counts, online)
          .ifPresent(
              h -> {
                nextAt = now.plus(pace);
                rests.put(h.partition(), until); // longer once it has another master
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

  /** Whoever is master next has to find out what its members lack. */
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
