package io.troupe.sharding.downing;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.Members;
import io.troupe.sharding.Registry;
import io.troupe.sharding.directory.DirectoryReplicas;
import io.troupe.sharding.joining.FencedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;

/** Periodically checks the cluster members, and evicts those that {@link DowningRule} selects. */
final class DowningActor {
  private static final Duration LOOK = Duration.ofMillis(200);

  /** Older probe results are ignored. */
  private static final Duration RECENT = Duration.ofSeconds(2);

  private record Look() {}

  private DowningActor() {}

  static Behavior<Object> create(DowningRule.Patience patience) {
    return Behaviors.setup(
        context -> {
          context.setLoggerName(DowningActor.class);
          Cluster cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
          DowningRule rule = new DowningRule(cluster.selfAddress(), patience);
          Map<Address, Door> doors = new HashMap<>();
          context
              .getSystem()
              .classicSystem()
              .eventStream()
              .subscribe(
                  Adapter.toClassic(context.getSelf()), ThisActorSystemQuarantinedEvent.class);
          context
              .getSystem()
              .classicSystem()
              .eventStream()
              .subscribe(Adapter.toClassic(context.getSelf()), Visitor.class);
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Look(), LOOK);
                return Behaviors.receive(Object.class)
                    .onMessage(
                        Look.class,
                        look -> {
                          evictFenced(context, cluster);
                          look(context, cluster, rule, doors);
                          return Behaviors.same();
                        })
                    .onMessage(
                        Visitor.class,
                        visitor -> {
                          rule.visited(System.nanoTime());
                          return Behaviors.same();
                        })
                    .onMessage(
                        ThisActorSystemQuarantinedEvent.class,
                        event -> {
                          expelled(context, cluster, rule, event.remoteAddress().address());
                          return Behaviors.same();
                        })
                    .build();
              });
        });
  }

  /** Any node may do this, even to itself: the operator has decided, and the DIR may be down. */
  private static void evictFenced(ActorContext<Object> context, Cluster cluster) {
    FencedNodes fenced = FencedNodes.get(context.getSystem());
    if (fenced.nodes().isEmpty()) {
      return;
    }
    // A fenced peer that this node evicted would stop before it has stored the list, and restart.
    boolean onlySelf = Members.nodeOf(cluster.selfMember()).filter(fenced::contains).isPresent();
    for (Member m : onlySelf ? List.of(cluster.selfMember()) : cluster.state().getMembers()) {
      if (!m.status().equals(MemberStatus.down())
          && Members.nodeOf(m).filter(fenced::contains).isPresent()) {
        context.getLog().warn("member={} event=taken-out reason=fenced", m.address().hostPort());
        cluster.down(m.address());
      }
    }
  }

  private static void look(
      ActorContext<Object> context, Cluster cluster, DowningRule rule, Map<Address, Door> doors) {
    Registry registry = Registry.get(context.getSystem());
    List<NodeId> keepers = registry.keepers();
    List<DowningRule.Peer> peers = peers(cluster, registry, doors);
    for (Address gone : rule.gone(peers, directories(cluster, keepers), System.nanoTime())) {
      context.getLog().warn("member={} event=taken-out reason=unreachable", gone.hostPort());
      cluster.down(gone);
    }
  }

  /**
   * Describes all members.
   *
   * @param doors the probes of unreachable members, kept between checks
   */
  private static List<DowningRule.Peer> peers(
      Cluster cluster, Registry registry, Map<Address, Door> doors) {
    List<NodeId> keepers = registry.keepers();
    List<DowningRule.Peer> peers = new ArrayList<>();
    Set<Address> unreachable = new HashSet<>();
    for (Member m : cluster.state().getMembers()) {
      if (!m.status().equals(MemberStatus.down()) && !m.status().equals(MemberStatus.exiting())) {
        boolean reachable = Members.isReachable(cluster, m);
        if (!reachable) {
          unreachable.add(m.address());
        }
        peers.add(
            new DowningRule.Peer(
                m.address(),
                Members.nodeOf(m).map(Object::toString),
                keeps(m, keepers),
                reachable,
                reachable ? Door.Answer.OPENED : silence(m, registry, doors)));
      }
    }
    doors.keySet().retainAll(unreachable);
    return peers;
  }

  /** Probes a member. A decommissioned node counts as exited without a probe. */
  private static Door.Answer silence(Member m, Registry registry, Map<Address, Door> doors) {
    return Members.nodeOf(m).filter(registry::isGivenUp).isPresent()
        ? Door.Answer.REFUSED
        : knock(m.address(), doors);
  }

  private static Door.Answer knock(Address address, Map<Address, Door> doors) {
    return doors
        .computeIfAbsent(
            address, a -> Door.of(a.getHost().orElseThrow(), a.getPort().orElseThrow()))
        .since(System.nanoTime() - RECENT.toNanos());
  }

  /**
   * Whether a node is a current DIR member. A node with role dir may also be a future or former
   * one.
   */
  private static boolean keeps(Member m, List<NodeId> keepers) {
    return m.hasRole(Role.DIR.label())
        && (keepers.isEmpty() || Members.nodeOf(m).filter(keepers::contains).isPresent());
  }

  /** The number of DIR members, taken from the cluster roles if the membership is unknown. */
  private static int directories(Cluster cluster, List<NodeId> keepers) {
    if (!keepers.isEmpty()) {
      return keepers.size();
    }
    int most = 1;
    for (Member m : cluster.state().getMembers()) {
      most = Math.max(most, DirectoryReplicas.ofRoles(m.getRoles()));
    }
    return most;
  }

  private static void expelled(
      ActorContext<Object> context, Cluster cluster, DowningRule rule, Address by) {
    Registry registry = Registry.get(context.getSystem());
    List<NodeId> keepers = registry.keepers();
    if (rule.isExpelledBy(
        by, peers(cluster, registry, new HashMap<>()), directories(cluster, keepers))) {
      context
          .getLog()
          .error("event=taken-out by={}; this node was evicted and is stopping", by.hostPort());
      cluster.down(cluster.selfAddress());
    }
  }
}
