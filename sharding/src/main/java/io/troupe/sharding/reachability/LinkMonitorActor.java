package io.troupe.sharding.reachability;

import com.typesafe.config.Config;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.PeerLinks;
import io.troupe.sharding.PekkoMemberInspector;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Runs {@link LinkProbePolicy}, and passes its results to the failure detectors and to {@link
 * PeerLinks}.
 */
public final class LinkMonitorActor {
  private static final String NAME = "link-monitor";

  private record Tick() {}

  private final ActorSystem<?> system;
  private final Cluster cluster;
  private final LinkProbePolicy policy;
  private final Map<Address, MonitoredPeer> monitored = new HashMap<>();

  /** The other members that understand probes, by process. */
  private final Map<Long, Member> members = new HashMap<>();

  private LinkMonitorActor(ActorSystem<?> system, Duration suspectAfter, Duration timeout) {
    this.system = system;
    this.cluster = Cluster.get(system.classicSystem());
    this.policy = new LinkProbePolicy(cluster.selfUniqueAddress().longUid(), suspectAfter, timeout);
  }

  /** Starts the actor. Must precede the join, from which on Pekko creates failure detectors. */
  public static void start(ActorSystem<?> system) {
    Config config = system.settings().config().getConfig("pekko.cluster.failure-detector");
    Duration heartbeat = config.getDuration("heartbeat-interval");
    Duration tick = heartbeat.dividedBy(2);
    var monitor =
        new LinkMonitorActor(
            system, heartbeat.plus(tick), config.getDuration("acceptable-heartbeat-pause"));
    ActorRef<Object> actor =
        system.systemActorOf(
            monitor.behavior(tick),
            NAME,
            DispatcherSelector.fromConfig("pekko.actor.internal-dispatcher"));
    system.classicSystem().eventStream().subscribe(Adapter.toClassic(actor), MonitoredPeer.class);
  }

  private Behavior<Object> behavior(Duration tick) {
    return Behaviors.withTimers(
        timers -> {
          timers.startTimerWithFixedDelay(new Tick(), tick);
          return Behaviors.receiveMessage(this::receive);
        });
  }

  private Behavior<Object> receive(Object message) {
    if (cluster.isTerminated()) {
      return Behaviors.stopped();
    }
    switch (message) {
      case Tick _ -> tick();
      case MonitoredPeer peer -> monitored.put(peer.address(), peer);
      case LinkProbe probe -> {
        syncDetectors();
        send(probe.from(), policy.onProbe(probe, System.nanoTime()));
        if (!probe.suspects().isEmpty()) {
          pushGossip(probe.from());
        }
      }
      case LinkProbe.Reply reply -> {
        policy.onReply(reply);
        syncDetectors();
      }
      default -> {}
    }
    return Behaviors.same();
  }

  private void tick() {
    syncDetectors();
    members.clear();
    Set<Address> addresses = new HashSet<>();
    for (Member m : cluster.state().getMembers()) {
      addresses.add(m.address());
      if (!m.address().equals(cluster.selfAddress())
          && !m.status().equals(MemberStatus.down())
          && PekkoMemberInspector.supports(m, ClusterFeature.LINK_PROBES)) {
        members.put(m.uniqueAddress().longUid(), m);
      }
    }
    monitored
        .keySet()
        .removeIf(a -> !addresses.contains(a) && !cluster.failureDetector().isMonitoring(a));
    long now = System.nanoTime();
    policy.tick(describePeers(), now).forEach(this::send);
    Map<Member, PeerLinks.State> states = new HashMap<>();
    members.forEach((process, m) -> states.put(m, policy.stateOf(process, now)));
    PeerLinks.get(system).publish(states);
  }

  /**
   * A DIR member also watches the nodes that mark others unreachable, since the fault may be
   * theirs.
   */
  private LinkProbePolicy.Peers describePeers() {
    List<NodeId> recorded = ClusterViewCache.get(system).dirMembers();
    boolean isDir = PekkoMemberInspector.isDirMember(cluster.selfMember(), recorded);
    Set<Long> watched = new HashSet<>();
    for (UnreachableMark mark : UnreachableMark.allOf(cluster)) {
      watched.add(mark.subject().longUid());
      if (isDir) {
        watched.add(mark.observer().longUid());
      }
    }
    Set<Long> dirMembers = new HashSet<>();
    members.forEach(
        (process, m) -> {
          if (PekkoMemberInspector.isDirMember(m, recorded)) {
            dirMembers.add(process);
          }
          if (cluster.failureDetector().isMonitoring(m.address())
              || (isDir && dirMembers.contains(process))) {
            watched.add(process);
          }
        });
    return new LinkProbePolicy.Peers(
        members.keySet(),
        dirMembers,
        watched,
        isDir && PekkoMemberInspector.dirMemberCount(cluster, recorded) == 1);
  }

  /**
   * Tells Pekko's leader, or a helper, which members have seen the current membership. Pekko 1.7
   * gossips only to members whose acknowledgement it lacks, because it mistakes the cluster size
   * {@code reduce-gossip-different-view-probability} for a probability. Behind a broken link, it
   * would never ask the others.
   */
  private void pushGossip(long process) {
    Member to = members.get(process);
    if (to != null
        && (to.address().equals(cluster.state().getLeader())
            || PekkoMemberInspector.isDirMember(to, ClusterViewCache.get(system).dirMembers()))) {
      cluster
          .clusterCore()
          .tell(
              new InternalClusterAction.SendGossipTo(to.address()),
              org.apache.pekko.actor.ActorRef.noSender());
    }
  }

  private void syncDetectors() {
    members.forEach(
        (process, m) -> {
          MonitoredPeer peer = monitored.get(m.address());
          if (peer != null) {
            peer.heartbeatAt().ifPresent(at -> policy.onAnswer(process, at));
            peer.recordAlive(policy.aliveAt(process));
          }
        });
  }

  /** A process that is not a member gets no answer, so that it does not count on this node. */
  private void send(long process, Object message) {
    Member to = members.get(process);
    if (to != null) {
      NodeAddresses.systemActor(system, to.address(), NAME)
          .tell(message, org.apache.pekko.actor.ActorRef.noSender());
    }
  }
}
