package io.troupe.sharding.downing;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PekkoMemberInspector;
import io.troupe.sharding.joining.EvictionVoteEvent;
import io.troupe.sharding.joining.FencedNodes;
import io.troupe.sharding.joining.InboundPeerContactEvent;
import io.troupe.sharding.link.TcpLivenessProbe;
import io.troupe.sharding.reachability.UnreachableMark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;

/**
 * Periodically checks the cluster members, and evicts those that {@link NodeEvictionPolicy}
 * selects.
 */
final class NodeEvictionActor {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(200);

  /** Older probe results are ignored. */
  private static final Duration PROBE_MAX_AGE = Duration.ofSeconds(2);

  private record Tick() {}

  private NodeEvictionActor() {}

  static Behavior<Object> create(NodeEvictionPolicy.Timeouts timeouts) {
    return Behaviors.setup(
        context -> {
          context.setLoggerName(NodeEvictionActor.class);
          Cluster cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
          NodeEvictionPolicy rule = new NodeEvictionPolicy(cluster.selfAddress(), timeouts);
          Duration pause =
              context
                  .getSystem()
                  .settings()
                  .config()
                  .getDuration("pekko.cluster.failure-detector.acceptable-heartbeat-pause");
          QuarantinePolicy quarantines =
              new QuarantinePolicy(cluster.selfAddress(), pause.plus(timeouts.hostUnreachable()));
          Map<Address, TcpLivenessProbe> probes = new HashMap<>();
          for (Class<?> event :
              List.of(
                  ThisActorSystemQuarantinedEvent.class,
                  InboundPeerContactEvent.class,
                  EvictionVoteEvent.class)) {
            context
                .getSystem()
                .classicSystem()
                .eventStream()
                .subscribe(Adapter.toClassic(context.getSelf()), event);
          }
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Tick(), TICK_INTERVAL);
                return Behaviors.receive(Object.class)
                    .onMessage(
                        Tick.class,
                        tick -> {
                          evictFenced(context, cluster);
                          evictUnreachable(context, cluster, rule, quarantines, probes);
                          return Behaviors.same();
                        })
                    .onMessage(
                        EvictionVoteEvent.class,
                        vote -> {
                          List<NodeId> voters =
                              ClusterViewCache.get(context.getSystem()).dirMembers();
                          if (voters.isEmpty() || voters.contains(vote.voter())) {
                            rule.onVote(vote.voter().toString(), System.nanoTime());
                          }
                          return Behaviors.same();
                        })
                    .onMessage(
                        InboundPeerContactEvent.class,
                        remoteContactEvent -> {
                          rule.onRemoteContact(System.nanoTime());
                          return Behaviors.same();
                        })
                    .onMessage(
                        ThisActorSystemQuarantinedEvent.class,
                        event -> {
                          onQuarantined(context, cluster, rule, event.remoteAddress().address());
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
    boolean onlySelf =
        PekkoMemberInspector.nodeOf(cluster.selfMember()).filter(fenced::contains).isPresent();
    for (Member m : onlySelf ? List.of(cluster.selfMember()) : cluster.state().getMembers()) {
      if (!m.status().equals(MemberStatus.down())
          && PekkoMemberInspector.nodeOf(m).filter(fenced::contains).isPresent()) {
        context.getLog().warn("member={} event=taken-out reason=fenced", m.address().hostPort());
        cluster.down(m.address());
      }
    }
  }

  private static void evictUnreachable(
      ActorContext<Object> context,
      Cluster cluster,
      NodeEvictionPolicy rule,
      QuarantinePolicy quarantines,
      Map<Address, TcpLivenessProbe> probes) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(context.getSystem());
    List<NodeId> dirMembers = dirViewCache.dirMembers();
    List<NodeEvictionPolicy.Peer> peers = peers(cluster, dirViewCache, probes);
    int dirMemberCount = PekkoMemberInspector.dirMemberCount(cluster, dirMembers);
    long now = System.nanoTime();
    for (Address evicted : rule.toEvict(peers, dirMemberCount, now)) {
      context.getLog().warn("member={} event=taken-out reason=unreachable", evicted.hostPort());
      cluster.down(evicted);
    }
    boolean decides = rule.decides(peers, dirMemberCount, now);
    quarantines
        .toRestart(quarantinesOf(cluster), peers, dirMemberCount, decides, now)
        .ifPresent(
            restarted -> {
              context
                  .getLog()
                  .warn("member={} event=taken-out reason=quarantine", restarted.hostPort());
              cluster.down(restarted);
            });
  }

  private static Set<QuarantinePolicy.Quarantine> quarantinesOf(Cluster cluster) {
    return UnreachableMark.allOf(cluster).stream()
        .filter(UnreachableMark::isPermanent)
        .map(m -> new QuarantinePolicy.Quarantine(m.observer().address(), m.subject().address()))
        .collect(Collectors.toSet());
  }

  /**
   * Describes all members.
   *
   * @param probes the probes of unreachable members, kept between checks
   */
  private static List<NodeEvictionPolicy.Peer> peers(
      Cluster cluster, ClusterViewCache dirViewCache, Map<Address, TcpLivenessProbe> probes) {
    List<NodeId> dirMembers = dirViewCache.dirMembers();
    List<NodeEvictionPolicy.Peer> peers = new ArrayList<>();
    Set<Address> unreachable = new HashSet<>();
    for (Member m : cluster.state().getMembers()) {
      if (!m.status().equals(MemberStatus.down()) && !m.status().equals(MemberStatus.exiting())) {
        boolean reachable = PekkoMemberInspector.isAlive(cluster, m);
        if (!reachable) {
          unreachable.add(m.address());
        }
        peers.add(
            new NodeEvictionPolicy.Peer(
                m.address(),
                PekkoMemberInspector.nodeOf(m).map(Object::toString),
                PekkoMemberInspector.isDirMember(m, dirMembers),
                reachable,
                reachable
                    ? TcpLivenessProbe.Outcome.OPENED
                    : probeOutcome(m, dirViewCache, probes)));
      }
    }
    probes.keySet().retainAll(unreachable);
    return peers;
  }

  /** Probes a member. A decommissioned node counts as exited without a probe. */
  private static TcpLivenessProbe.Outcome probeOutcome(
      Member m, ClusterViewCache dirViewCache, Map<Address, TcpLivenessProbe> probes) {
    return PekkoMemberInspector.nodeOf(m).filter(dirViewCache::isDecommissioned).isPresent()
        ? TcpLivenessProbe.Outcome.REFUSED
        : probe(m.address(), probes);
  }

  private static TcpLivenessProbe.Outcome probe(
      Address address, Map<Address, TcpLivenessProbe> probes) {
    return probes
        .computeIfAbsent(
            address, a -> TcpLivenessProbe.of(a.getHost().orElseThrow(), a.getPort().orElseThrow()))
        .outcomeSince(System.nanoTime() - PROBE_MAX_AGE.toNanos());
  }

  private static void onQuarantined(
      ActorContext<Object> context, Cluster cluster, NodeEvictionPolicy rule, Address evictor) {
    ClusterViewCache dirViewCache = ClusterViewCache.get(context.getSystem());
    List<NodeId> dirMembers = dirViewCache.dirMembers();
    if (rule.isEvictedBy(
        evictor,
        peers(cluster, dirViewCache, new HashMap<>()),
        PekkoMemberInspector.dirMemberCount(cluster, dirMembers))) {
      context
          .getLog()
          .error(
              "event=taken-out by={}; this node was evicted and is stopping", evictor.hostPort());
      cluster.down(cluster.selfAddress());
    }
  }
}
