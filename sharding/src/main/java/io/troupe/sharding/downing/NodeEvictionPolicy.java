package io.troupe.sharding.downing;

import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.Address;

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
  /** A joining node makes contact twice a second. */
  private static final Duration CONTACT_TTL = Duration.ofSeconds(3);

  /** Exceeds the time in which all members learn that one of them is restarting. */
  private static final Duration RESTART_SPACING = Duration.ofSeconds(15);

  private final Address self;
  private final Timeouts timeouts;
  private final Map<Address, Long> unreachableSince = new HashMap<>();

  /** By node id, when the vote of a DIR member that waits for admission expires. */
  private final Map<String, Long> votes = new HashMap<>();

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
   * @param reachable whether it answers this node, directly or through a DIR member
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
   * Records the vote of a restarted DIR member. Pekko admits it only after all failed members are
   * evicted, and the majority for that may need its vote.
   */
  void onVote(String node, long nowNanos) {
    votes.put(node, nowNanos + CONTACT_TTL.toNanos());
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
    boolean decides = decides(peers, dirMemberCount, nowNanos);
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
              && NodeAddresses.ORDER.compare(p.address(), self) < 0;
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

  /** Whether this node decides on evictions. Without any DIR member, votes alone can appoint it. */
  boolean decides(Collection<Peer> peers, int dirMemberCount, long nowNanos) {
    votes.values().removeIf(expiry -> nowNanos - expiry >= 0);
    peers.stream().filter(Peer::reachable).forEach(p -> p.node().ifPresent(votes::remove));
    Set<Address> reached = reachableDirMembers(peers);
    return reached.size() + votes.size() > dirMemberCount / 2
        && reached.stream().min(NodeAddresses.ORDER).orElse(self).equals(self);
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
