package io.troupe.sharding.downing;

import io.troupe.sharding.link.TcpLivenessProbe;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;
import org.apache.pekko.remote.UniqueAddress;

/**
 * Decides which members this node evicts, without clock or I/O.
 *
 * <p>A node's data stays on its disk when it fails, so the two sides of a network partition never
 * serve the same shard, and neither has to shut down. The DIR node decides alone. Without it no
 * node can join anyway, and the others wait for it.
 *
 * <p>The DIR node may itself be isolated. If more than half of the other members are on unreachable
 * hosts, it evicts none of those, unless a node on another host has just contacted it. This delays
 * no join, since a joining node makes such contact.
 *
 * <p>With several DIR nodes, the one with the lowest address decides among those that reach a
 * majority of them. Only one side of a partition can have a majority, so the sides never evict each
 * other.
 */
final class NodeEvictionPolicy {
  private static final Comparator<Address> BY_ADDRESS =
      Comparator.comparing((Address a) -> a.getHost().orElse(""))
          .thenComparing(a -> a.getPort().orElse(0));

  /** A joining node makes contact twice a second. */
  private static final Duration CONTACT_TTL = Duration.ofSeconds(3);

  /** Exceeds the time in which the DIR notices that a member is unreachable. */
  private static final Duration DETECTION_MARGIN = Duration.ofSeconds(30);

  /** Exceeds the time in which all members learn that one of them is restarting. */
  private static final Duration RESTART_SPACING = Duration.ofSeconds(15);

  /** The wait of a node with one quarantine. Long, so that a node with more goes clearly first. */
  private static final Duration SINGLE_QUARANTINE_DELAY = Duration.ofSeconds(45);

  private final Address self;
  private final Timeouts timeouts;
  private final Map<Address, Long> unreachableSince = new HashMap<>();

  /** By peer, since when a quarantine has lasted while this node had contact with the DIR. */
  private final Map<UniqueAddress, Long> quarantinedSince = new HashMap<>();

  /** The time until which this node is known not to be isolated. */
  private Optional<Long> connectedUntil = Optional.empty();

  /**
   * How long a member must be unreachable to be evicted. A member whose process has exited is
   * evicted immediately.
   *
   * @param hostUnreachable applies if the host is unreachable
   * @param processHung applies if the process exists but is stopped or starved
   */
  record Timeouts(Duration hostUnreachable, Duration processHung) {
    private long nanosWith(TcpLivenessProbe.Outcome probe) {
      return switch (probe) {
        case REFUSED -> 0;
        case NONE -> hostUnreachable.toNanos();
        case OPENED -> processHung.toNanos();
      };
    }
  }

  /**
   * A cluster member.
   *
   * @param node the node id from its roles
   * @param isDirMember whether it is a DIR member
   * @param reachable false if it is marked unreachable and this node cannot reach it either
   * @param probe the probe result, if it is unreachable
   */
  record Peer(
      Address address,
      Optional<String> node,
      boolean isDirMember,
      boolean reachable,
      TcpLivenessProbe.Outcome probe) {}

  NodeEvictionPolicy(Address self, Timeouts timeouts) {
    this.self = self;
    this.timeouts = timeouts;
  }

  /** Records that a node on another host has contacted this one. */
  void onRemoteContact(long nowNanos) {
    connectedUntil = Optional.of(nowNanos + CONTACT_TTL.toNanos());
  }

  /**
   * Records a quarantine between this node and a process, in either direction. Pekko's remoting
   * imposes one when a control connection is reset, and the two processes never talk again.
   */
  void onQuarantine(UniqueAddress process, long nowNanos) {
    quarantinedSince.putIfAbsent(process, nowNanos);
  }

  /**
   * Returns the members that must restart to end a quarantine between two running members. A
   * process that had failed would have been evicted by now. A node restarts itself. A DIR member
   * evicts the other node of each quarantine instead, because the DIR may need its vote, unless the
   * DIR would lose its majority with those nodes.
   *
   * @param isMember whether a process is a member that is not leaving
   */
  Set<Address> toRestart(
      Collection<Peer> peers,
      int dirMemberCount,
      Predicate<UniqueAddress> isMember,
      long nowNanos) {
    if (quarantinedSince.isEmpty()) {
      return Set.of();
    }
    if (reachableDirMembers(peers).size() <= dirMemberCount / 2 || areMostHostsUnreachable(peers)) {
      quarantinedSince.replaceAll((process, since) -> nowNanos); // the DIR may be unable to evict
      return Set.of();
    }
    long evictionNanos =
        Math.max(timeouts.hostUnreachable().toNanos(), timeouts.processHung().toNanos())
            + DETECTION_MARGIN.toNanos();
    olderThan(evictionNanos, nowNanos).stream()
        .filter(isMember.negate())
        .forEach(quarantinedSince::remove);
    List<Address> cutOff =
        olderThan(evictionNanos, nowNanos).stream().map(UniqueAddress::address).toList();
    if (cutOff.isEmpty()) {
      return Set.of();
    }
    if (olderThan(evictionNanos + restartDelay(cutOff, peers).toNanos(), nowNanos).isEmpty()) {
      return Set.of();
    }
    quarantinedSince.keySet().removeIf(process -> cutOff.contains(process.address()));
    Set<Address> remaining = reachableDirMembers(peers);
    cutOff.forEach(remaining::remove);
    return remaining.contains(self) && remaining.size() > dirMemberCount / 2
        ? Set.copyOf(cutOff)
        : Set.of(self);
  }

  private List<UniqueAddress> olderThan(long ageNanos, long nowNanos) {
    return quarantinedSince.entrySet().stream()
        .filter(e -> nowNanos - e.getValue() >= ageNanos)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * The node with the most quarantines goes first, because its restart ends them all. Other nodes
   * keep running if they learn of it in time. Of a single pair, the higher address goes first, and
   * the other node restarts only if the first has not. DIR members go last and one at a time.
   */
  private Duration restartDelay(List<Address> cutOff, Collection<Peer> peers) {
    if (isDirMember(peers, self)) {
      long earlier =
          peers.stream()
              .filter(p -> p.isDirMember() && BY_ADDRESS.compare(p.address(), self) < 0)
              .count();
      return SINGLE_QUARANTINE_DELAY.plus(RESTART_SPACING.multipliedBy(2 + earlier));
    }
    Address peer = cutOff.getFirst();
    boolean isSecond =
        cutOff.size() == 1 && !isDirMember(peers, peer) && BY_ADDRESS.compare(self, peer) < 0;
    return isSecond
        ? SINGLE_QUARANTINE_DELAY.plus(RESTART_SPACING)
        : SINGLE_QUARANTINE_DELAY.dividedBy(cutOff.size());
  }

  private static boolean isDirMember(Collection<Peer> peers, Address address) {
    return peers.stream().anyMatch(p -> p.isDirMember() && p.address().equals(address));
  }

  /**
   * Returns the members to evict now.
   *
   * @param peers all members, including this one
   * @param dirMemberCount the number of DIR members
   */
  Set<Address> toEvict(Collection<Peer> peers, int dirMemberCount, long nowNanos) {
    boolean decides = decides(peers, dirMemberCount);
    boolean mayBeIsolated =
        dirMemberCount == 1
            && areMostHostsUnreachable(peers)
            && connectedUntil.filter(until -> nowNanos - until < 0).isEmpty();
    Set<Address> unreachable = new HashSet<>();
    Set<String> reachableNodes = new HashSet<>();
    for (Peer p : peers) {
      if (p.reachable()) {
        p.node().ifPresent(reachableNodes::add);
      } else {
        unreachable.add(p.address());
        unreachableSince.putIfAbsent(p.address(), nowNanos);
      }
    }
    unreachableSince.keySet().retainAll(unreachable);
    Set<Address> toEvict = new HashSet<>();
    for (Peer p : peers) {
      if (p.reachable()) {
        continue;
      }
      // A data directory has one owner at a time, so a node's return at another address proves that
      // the old process has exited.
      boolean replaced = p.node().filter(reachableNodes::contains).isPresent();
      long silent = nowNanos - unreachableSince.getOrDefault(p.address(), nowNanos);
      boolean mayBeOurFault = mayBeIsolated && p.probe() == TcpLivenessProbe.Outcome.NONE;
      // A running DIR member with a lower address may decide too, and be about to evict this node.
      boolean mayDecideToo =
          p.isDirMember()
              && p.probe() == TcpLivenessProbe.Outcome.OPENED
              && BY_ADDRESS.compare(p.address(), self) < 0;
      long limit = timeouts.nanosWith(p.probe()) + (mayDecideToo ? RESTART_SPACING.toNanos() : 0);
      if (replaced || (decides && !mayBeOurFault && silent >= limit)) {
        toEvict.add(p.address());
      }
    }
    return toEvict;
  }

  /**
   * Whether being quarantined by a member means that this node was evicted and must restart. That
   * holds for a DIR member, unless a majority of the DIR is reachable without it; that member is
   * then isolated or about to stop.
   */
  boolean isEvictedBy(Address evictor, Collection<Peer> peers, int dirMemberCount) {

    Set<Address> others = reachableDirMembers(peers);
    others.remove(evictor);
    return isDirMember(peers, evictor)
        && (dirMemberCount == 1 || others.size() <= dirMemberCount / 2);
  }

  private static boolean areMostHostsUnreachable(Collection<Peer> peers) {
    long lost =
        peers.stream()
            .filter(p -> !p.reachable() && p.probe() == TcpLivenessProbe.Outcome.NONE)
            .count();
    return lost * 2 > peers.size() - 1;
  }

  private boolean decides(Collection<Peer> peers, int dirMemberCount) {
    Set<Address> reached = reachableDirMembers(peers);
    return reached.contains(self)
        && reached.size() > dirMemberCount / 2
        && reached.stream().allMatch(other -> BY_ADDRESS.compare(self, other) <= 0);
  }

  private static Set<Address> reachableDirMembers(Collection<Peer> peers) {
    Set<Address> reached = new HashSet<>();
    for (Peer p : peers) {
      if (p.isDirMember() && p.reachable()) {
        reached.add(p.address());
      }
    }
    return reached;
  }
}
