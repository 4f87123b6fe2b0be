package io.troupe.sharding.downing;

import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.downing.NodeEvictionPolicy.Peer;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * Decides which member restarts to end a quarantine, without clock or I/O. Pekko's remoting imposes
 * a quarantine when it may have lost a system message. The two processes then never talk again, and
 * no node can join.
 */
final class QuarantinePolicy {
  /** A DIR of an older release ends only its own quarantines, so a node finally restarts itself. */
  private static final Duration SELF_RESTART_DELAY = Duration.ofMinutes(3);

  /** Two members of which one has quarantined the other. */
  record Quarantine(Address by, Address of) {}

  private final Address self;
  private final Duration settleTime;

  /** Since when each quarantine has lasted while a majority of the DIR was reachable. */
  private final Map<Quarantine, Long> since = new HashMap<>();

  /**
   * Creates the policy of one member.
   *
   * @param settleTime exceeds the time in which a failed process becomes unreachable
   */
  QuarantinePolicy(Address self, Duration settleTime) {
    this.self = self;
    this.settleTime = settleTime;
  }

  /**
   * Returns the next member to restart: the one with the most quarantines, because its restart ends
   * them all. A DIR member is spared in a tie, and goes last if the DIR needs its vote.
   *
   * @param decides whether this node decides on evictions
   */
  Optional<Address> toRestart(
      Set<Quarantine> quarantines,
      Collection<Peer> peers,
      int dirMemberCount,
      boolean decides,
      long nowNanos) {
    long dirVotes = peers.stream().filter(p -> p.isDirMember() && p.reachable()).count();
    if (quarantines.isEmpty() || (!decides && dirVotes <= dirMemberCount / 2)) {
      since.clear();
      return Optional.empty();
    }
    // A quarantine of a failed member ends with that member's eviction.
    Set<Address> running =
        peers.stream()
            .filter(p -> p.reachable() || !decides)
            .map(Peer::address)
            .collect(Collectors.toSet());
    quarantines.forEach(q -> since.putIfAbsent(q, nowNanos));
    since
        .keySet()
        .removeIf(
            q ->
                !quarantines.contains(q) || !running.contains(q.by()) || !running.contains(q.of()));
    if (!decides) {
      return olderThan(SELF_RESTART_DELAY, nowNanos)
          .map(Quarantine::by)
          .filter(self::equals)
          .findAny();
    }
    Set<Address> due =
        olderThan(settleTime, nowNanos)
            .flatMap(q -> Stream.of(q.by(), q.of()))
            .collect(Collectors.toSet());
    boolean canSpareDirMember = dirVotes - 1 > dirMemberCount / 2;
    return peers.stream()
        .filter(p -> due.contains(p.address()))
        .max(
            Comparator.comparing((Peer p) -> !p.isDirMember() || canSpareDirMember)
                .thenComparingLong(p -> countPartners(p.address()))
                .thenComparing(p -> !p.isDirMember())
                .thenComparing(Peer::address, NodeAddresses.ORDER))
        .map(Peer::address);
  }

  private Stream<Quarantine> olderThan(Duration age, long nowNanos) {
    return since.entrySet().stream()
        .filter(e -> nowNanos - e.getValue() >= age.toNanos())
        .map(Map.Entry::getKey);
  }

  private long countPartners(Address member) {
    return since.keySet().stream()
        .filter(q -> q.by().equals(member) || q.of().equals(member))
        .map(q -> q.by().equals(member) ? q.of() : q.by())
        .distinct()
        .count();
  }
}
