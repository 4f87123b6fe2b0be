package io.troupe.sharding.joining;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.PekkoMemberInspector;
import io.troupe.sharding.link.NodeConnectionListener;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.pattern.Patterns;

/**
 * The discovery endpoint: replies to joining nodes with this node's identity and cluster. The
 * oldest member generates the cluster id if there is none, and each node persists it.
 */
final class PeerIdentityEndpoint {
  /** The actor's name below {@code /system}. */
  static final String NAME = "reception";

  private static final NodeId NO_NODE = new NodeId(new UUID(0, 0));
  private static final Duration LIMIT = Duration.ofSeconds(2);
  private static final Duration CLUSTER_ID_INTERVAL = Duration.ofMillis(500);
  private static final Duration SPREAD_INTERVAL = Duration.ofSeconds(5);

  private static final Duration MERGE_INTERVAL = Duration.ofSeconds(15);
  private static final Set<MemberStatus> ADMITTED =
      Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

  sealed interface Command {}

  /**
   * Asks a node to describe itself.
   *
   * @param notJoining true unless the sender is a node that wants to join
   * @param fenced see {@link FencedNodes}
   * @param isVote see {@link EvictionVoteEvent}
   */
  record Hello(
      NodeId from,
      ActorRef<PeerProbeResult.Node> replyTo,
      @AddedInLaterRelease boolean notJoining,
      @AddedInLaterRelease List<PeerProbeResult.Resident> fenced,
      @AddedInLaterRelease boolean isVote)
      implements Command, KryoSerializable {}

  /** The cluster's id is not known yet. */
  private record ResolveClusterId() implements Command {}

  private record SpreadFence() implements Command {}

  private record FindOtherMembership() implements Command {}

  private record StrangerProbed(PeerProbeResult result) implements Command {}

  private record ProbeCompleted(PeerProbeResult result) implements Command {}

  private final ActorContext<Command> context;
  private final NodeId self;
  private final Cluster cluster;
  private final PeerIdentityClient peerDiscoveryClient;
  private final FencedNodes fenced;
  private final Supplier<ClusterJoinPhase> stage;
  private final ClusterIdentityStore memory;
  private final List<String> known;
  private volatile Optional<UUID> id;

  private PeerIdentityEndpoint(
      ActorContext<Command> context,
      ClusterJoinSettings settings,
      Supplier<ClusterJoinPhase> stage) {
    this.context = context;
    this.self = settings.node();
    this.cluster = Cluster.get(Adapter.toClassic(context.getSystem()));
    this.peerDiscoveryClient = new PeerIdentityClient(context.getSystem(), self);
    this.fenced = FencedNodes.get(context.getSystem());
    this.stage = stage;
    this.memory = settings.memory();
    this.id = memory.cluster();
    this.known = Stream.concat(settings.seeds().stream(), settings.rejoin().stream()).toList();
    StartupWaitReason startupWaitReason = StartupWaitReason.get(context.getSystem());
    NodeConnectionListener.of(context.getSystem())
        .ifPresent(
            port -> {
              port.setHandshakeSources(() -> id, startupWaitReason::reason);

              EvictionDetector.start(context.getSystem(), port, known, () -> id);
            });
  }

  /** Creates the actor, which needs a blocking dispatcher. */
  static Behavior<Command> create(ClusterJoinSettings settings, Supplier<ClusterJoinPhase> stage) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.setLoggerName(PeerIdentityEndpoint.class);
                  PeerIdentityEndpoint r = new PeerIdentityEndpoint(context, settings, stage);
                  timers.startTimerWithFixedDelay(new SpreadFence(), SPREAD_INTERVAL);
                  timers.startTimerWithFixedDelay(new FindOtherMembership(), MERGE_INTERVAL);
                  if (r.id.isEmpty()) {
                    timers.startTimerWithFixedDelay(new ResolveClusterId(), CLUSTER_ID_INTERVAL);
                  }
                  return Behaviors.receiveMessage(
                      command -> {
                        switch (command) {
                          case Hello h -> r.onHello(h);
                          case ResolveClusterId l -> r.resolveClusterId();
                          case SpreadFence s -> r.spreadFence();
                          case FindOtherMembership f -> r.findOtherMembership();
                          case StrangerProbed p -> r.giveWayTo(p.result());
                          case ProbeCompleted(PeerProbeResult.Node n) ->
                              n.cluster().ifPresent(r::adoptClusterId);
                          case ProbeCompleted t -> {}
                        }
                        if (r.id.isPresent()) {
                          timers.cancel(new ResolveClusterId());
                        }
                        return Behaviors.same();
                      });
                }));
  }

  /** Asks another node to describe itself, and fails if it does not reply. */
  static CompletionStage<PeerProbeResult.Node> ask(
      ActorSystem<?> system, Address node, NodeId from, boolean notJoining) {
    return Patterns.askWithReplyTo(
            NodeAddresses.systemActor(system, node, NAME),
            replyTo ->
                new Hello(
                    from,
                    Adapter.toTyped(replyTo),
                    notJoining,
                    FencedNodes.get(system).all(),
                    false),
            LIMIT)
        .thenApply(PeerProbeResult.Node.class::cast);
  }

  /** Lets a member decide on evictions for the next few seconds. */
  static void vote(ActorSystem<?> system, Address member, NodeId from) {
    var unused =
        Patterns.askWithReplyTo(
            NodeAddresses.systemActor(system, member, NAME),
            replyTo ->
                new Hello(
                    from, Adapter.toTyped(replyTo), false, FencedNodes.get(system).all(), true),
            LIMIT);
  }

  /** Asks on behalf of a client rather than a node. */
  static CompletionStage<PeerProbeResult.Node> askAsClient(ActorSystem<?> system, String hostPort) {
    return ask(system, NodeAddresses.address(hostPort), NO_NODE, true);
  }

  /**
   * Greets a random member, which may have missed the list. DIR nodes also greet the fenced nodes,
   * which may be running as a cluster of their own and stop when they get it.
   */
  private void spreadFence() {
    if (fenced.nodes().isEmpty()) {
      return;
    }
    List<String> members =
        describeSelf().members().stream().map(PeerProbeResult.Resident::address).toList();
    List<String> targets = new ArrayList<>();
    if (!members.isEmpty()) {
      targets.add(members.get(ThreadLocalRandom.current().nextInt(members.size())));
    }
    if (cluster.getSelfRoles().contains(Role.DIR.label())) {
      fenced.all().stream()
          .map(PeerProbeResult.Resident::address)
          .filter(a -> !members.contains(a))
          .forEach(targets::add);
    }
    targets.forEach(address -> peerDiscoveryClient.greet(address, true));
  }

  /** A DIR member without a majority probes the former peers that are not members. */
  private void findOtherMembership() {
    PeerProbeResult.Node own = describeSelf();
    if (own.isCutOff() && own.dirMembers().contains(self)) {
      Set<String> strangers = new HashSet<>(known);
      own.members().forEach(m -> strangers.remove(m.address()));
      strangers.forEach(
          address ->
              context.pipeToSelf(
                  peerDiscoveryClient.greet(address, true),
                  (result, _) -> new StrangerProbed(result)));
    }
  }

  private void giveWayTo(PeerProbeResult result) {
    if (result instanceof PeerProbeResult.Node other
        && MembershipMergePolicy.givesWay(describeSelf(), other)) {
      context.getLog().warn("event=taken-out by={} reason=second-membership", other.node());
      cluster.down(cluster.selfAddress());
    }
  }

  private void onHello(Hello hello) {
    fenced.merge(hello.from(), hello.fenced());
    hello.replyTo().tell(describeSelf());
    if (hello.notJoining()) {
      return;
    }
    if (hello.isVote()) {
      context
          .getSystem()
          .classicSystem()
          .eventStream()
          .publish(new EvictionVoteEvent(hello.from()));
    }
    Optional<String> from = Adapter.toClassic(hello.replyTo()).path().address().getHost();
    if (from.isPresent() && !from.equals(cluster.selfAddress().getHost())) {
      context
          .getSystem()
          .classicSystem()
          .eventStream()
          .publish(new InboundPeerContactEvent(hello.from()));
    }
  }

  private PeerProbeResult.Node describeSelf() {
    List<PeerProbeResult.Resident> members = new ArrayList<>();
    List<NodeId> recorded = ClusterViewCache.get(context.getSystem()).dirMembers();
    List<NodeId> dirMembers = new ArrayList<>();
    // A member that is admitted but not yet up may be all that remains of the cluster.
    if (ADMITTED.contains(cluster.selfMember().status())) {
      for (Member m : cluster.state().getMembers()) {
        if (!m.status().equals(MemberStatus.down())) {
          PekkoMemberInspector.nodeOf(m)
              .ifPresent(
                  node ->
                      members.add(
                          new PeerProbeResult.Resident(node, NodeAddresses.hostPort(m.address()))));
          if (PekkoMemberInspector.isDirMember(m, recorded)) {
            PekkoMemberInspector.nodeOf(m).ifPresent(dirMembers::add);
          }
        }
      }
    }
    return new PeerProbeResult.Node(
        self,
        cluster.selfUniqueAddress().longUid(),
        stage.get(),
        id,
        members,
        PeerProbeResult.Node.reportedProtocol(
            ClusterViewCache.get(context.getSystem()).view().protocol()),
        StartupWaitReason.get(context.getSystem()).reason(),
        fenced.all(),
        EvictionDetector.isCutOff(cluster, ClusterViewCache.get(context.getSystem())),
        dirMembers);
  }

  /** Gets the cluster id from the oldest member, so that all members have the same. */
  private void resolveClusterId() {
    if (id.isPresent() || !cluster.selfMember().status().equals(MemberStatus.up())) {
      return;
    }
    Member oldest = cluster.selfMember();
    for (Member m : cluster.state().getMembers()) {
      if (m.status().equals(MemberStatus.up()) && m.isOlderThan(oldest)) {
        oldest = m;
      }
    }
    if (oldest.equals(cluster.selfMember())) {
      adoptClusterId(UUID.randomUUID());
    } else {
      context.pipeToSelf(
          peerDiscoveryClient.greet(NodeAddresses.hostPort(oldest.address())),
          (result, failure) ->
              new ProbeCompleted(result == null ? new PeerProbeResult.Unreachable() : result));
    }
  }

  private void adoptClusterId(UUID cluster) {
    if (id.isEmpty()) {
      try {
        memory.saveClusterId(cluster);
        id = Optional.of(cluster);
      } catch (IOException e) {
        context.getLog().warn("cluster={} event=not-written cause={}", cluster, e.getMessage());
      }
    }
  }
}
