package io.troupe.sharding.joining;

import io.troupe.actors.time.Deadline;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes peers and joins or bootstraps the cluster, as {@link ClusterJoinPolicy} decides. Blocks
 * the caller.
 */
public final class ClusterJoiner {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterJoiner.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  /**
   * The additional time for a node that has found its cluster. Its admission may need an eviction,
   * which takes up to 50 s, and nodes that start together slow each other down. A node that gave up
   * now would become unreachable, and delay the others.
   */
  public static final Duration ADMISSION_LIMIT = Duration.ofMinutes(5);

  private final ClusterJoinSettings settings;
  private final ActorSystem<?> system;
  private final Cluster cluster;
  private final PeerIdentityClient peerDiscoveryClient;
  private final ClusterJoinPolicy clusterJoinPolicy;
  private final AtomicReference<ClusterJoinPhase> stage;
  private final StartupWaitReason startupWaitReason;
  private final FencedNodes fenced;
  private final Map<String, PendingProbe> probes = new HashMap<>();
  private List<String> joinsThrough = List.of();
  private boolean bootstrapping;
  private long lastContactAt;
  private long lastLoggedAt;

  private record PendingProbe(CompletableFuture<PeerProbeResult> answer, long at) {}

  private ClusterJoiner(
      ActorSystem<?> system, ClusterJoinSettings s, AtomicReference<ClusterJoinPhase> stage) {
    this.settings = s;
    this.system = system;
    this.cluster = Cluster.get(system.classicSystem());
    this.peerDiscoveryClient = new PeerIdentityClient(system, s.node());
    this.stage = stage;
    this.startupWaitReason = StartupWaitReason.get(system);
    this.fenced = FencedNodes.get(system);
    fenced.load(s.memory());
    ClusterJoinPolicy.LocalNode localNode =
        new ClusterJoinPolicy.LocalNode(
            s.node(),
            NodeAddresses.addressOf(system),
            cluster.selfUniqueAddress().longUid(),
            s.memory().cluster(),
            s.seeds(),
            s.rejoin(),
            s.memory().formerMembers(),
            ClusterViewCache.get(system).dirMembers());
    this.clusterJoinPolicy =
        new ClusterJoinPolicy(
            localNode,
            new ClusterJoinPolicy.Timeouts(
                s.config().getDuration("pekko.cluster.seed-node-timeout"),
                s.config().getDuration("troupe.node.bootstrap-delay")),
            System.nanoTime());
    stage.set(clusterJoinPolicy.stage());
    this.lastLoggedAt = System.nanoTime();
    this.lastContactAt = lastLoggedAt - PROBE_INTERVAL.toNanos();
  }

  /**
   * Returns when the node is a member.
   *
   * @param limit the time to find the cluster; see also {@link #ADMISSION_LIMIT}
   * @throws IllegalStateException if it cannot join, or has not joined in time
   */
  public static void join(ActorSystem<?> system, ClusterJoinSettings s, Duration limit)
      throws InterruptedException {
    Deadline search = Deadline.after(limit);
    Deadline admission = Deadline.after(limit.plus(ADMISSION_LIMIT));
    AtomicReference<ClusterJoinPhase> stage = new AtomicReference<>(ClusterJoinPhase.LOOKS);
    ClusterJoiner clusterJoiner = new ClusterJoiner(system, s, stage);
    system.systemActorOf(
        PeerIdentityEndpoint.create(s, stage::get),
        PeerIdentityEndpoint.NAME,
        DispatcherSelector.blocking());
    CompletableFuture<Boolean> up = new CompletableFuture<>();
    clusterJoiner.cluster.registerOnMemberUp(() -> up.complete(true));
    do {
      clusterJoiner.requireUnfenced();
      if (system.getWhenTerminated().toCompletableFuture().isDone()) {
        throw terminationError(system);
      }
      if (clusterJoiner.isAdmitted()) {
        clusterJoiner.contactMembers();
        clusterJoiner.startupWaitReason.report(clusterJoiner.describeAdmission());
      } else {
        clusterJoiner.discover();
      }
      if (search.hasExpired() && !clusterJoiner.hasFoundCluster()) {
        throw timeoutError(limit, clusterJoiner.clusterJoinPolicy.describePeers());
      }
      if (admission.hasExpired()) {
        throw timeoutError(
            limit.plus(ADMISSION_LIMIT),
            "this node still waits for " + clusterJoiner.startupWaitReason.reason());
      }
    } while (!awaitUp(up));
    clusterJoiner.startupWaitReason.set("");
  }

  /**
   * Returns why the system has terminated during the join. Only an eviction is worth another start.
   */
  static IllegalStateException terminationError(ActorSystem<?> system) {
    return CoordinatedShutdown.get(system)
            .getShutdownReason()
            .equals(Optional.of(CoordinatedShutdown.incompatibleConfigurationDetectedReason()))
        ? new IllegalStateException(
            "cannot join the cluster: this node's Pekko settings differ from the members'; the log names the settings to change")
        : new NodeEvictedException();
  }

  private static boolean awaitUp(CompletableFuture<Boolean> up) throws InterruptedException {
    try {
      return up.get(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return false;
    }
  }

  private void requireUnfenced() {
    if (fenced.contains(settings.node())) {
      throw new IllegalStateException(FencedNodes.refusal(settings.node()));
    }
  }

  private boolean hasFoundCluster() {
    return isAdmitted() || !joinsThrough.isEmpty();
  }

  /** Says why a node that the cluster knows is not yet a full member. */
  private String describeAdmission() {
    List<String> unreachable =
        cluster.state().getUnreachable().stream()
            .map(member -> NodeAddresses.hostPort(member.address()))
            .sorted()
            .toList();
    return unreachable.isEmpty()
        ? "all members to acknowledge this node"
        : "the return or eviction of " + String.join(", ", unreachable);
  }

  private boolean isAdmitted() {
    return bootstrapping || !cluster.selfMember().status().equals(MemberStatus.removed());
  }

  /**
   * Performs one discovery step. Repeated until admission, since the chosen members may stop before
   * then.
   */
  private void discover() {
    probePeers();
    requireUnfenced();
    switch (clusterJoinPolicy.next(System.nanoTime())) {
      case ClusterJoinPolicy.Action.Announce a -> {
        stage.set(clusterJoinPolicy.stage());
        probes.clear();
      }
      case ClusterJoinPolicy.Action.Bootstrap b -> {
        bootstrapping = true;
        cluster.join(cluster.selfAddress());
      }
      case ClusterJoinPolicy.Action.Join(List<String> contactPoints) -> {
        stage.set(ClusterJoinPhase.JOINS);
        startupWaitReason.report("admission by " + String.join(" or ", contactPoints));
        Optional<String> sponsor = clusterJoinPolicy.sponsor();
        if (sponsor.isPresent() && tryStartContact()) {
          PeerIdentityEndpoint.vote(system, NodeAddresses.address(sponsor.get()), settings.node());
        }
        // Restarting the join at each step would keep it from completing.
        if (Collections.disjoint(contactPoints, joinsThrough)
            || (sponsor.isPresent() && !contactPoints.equals(joinsThrough))) {
          joinsThrough = contactPoints;
          cluster.joinSeedNodes(contactPoints.stream().map(NodeAddresses::address).toList());
        }
      }
      case ClusterJoinPolicy.Action.Refuse(String reason) ->
          throw new IllegalStateException(reason);
      case ClusterJoinPolicy.Action.KeepProbing(String waitReason) -> {
        stage.set(clusterJoinPolicy.stage());
        startupWaitReason.report(waitReason);
        logWaiting(waitReason);
      }
    }
  }

  /**
   * Contacts the members. The join may need an eviction, for which the DIR node must know that it
   * is not isolated.
   */
  private void contactMembers() {
    if (tryStartContact()) {
      clusterJoinPolicy.members().forEach(peerDiscoveryClient::greet);
    }
  }

  /** Returns true once per probe interval. */
  private boolean tryStartContact() {
    long now = System.nanoTime();
    if (now - lastContactAt < PROBE_INTERVAL.toNanos()) {
      return false;
    }
    lastContactAt = now;
    return true;
  }

  private void probePeers() {
    long now = System.nanoTime();
    for (String address : clusterJoinPolicy.addresses()) {
      PendingProbe last = probes.get(address);
      if (last != null && last.answer().isDone()) {
        clusterJoinPolicy.onProbeResult(address, last.answer().join());
      }
      if (last == null || (last.answer().isDone() && now - last.at() >= PROBE_INTERVAL.toNanos())) {
        probes.put(
            address,
            new PendingProbe(peerDiscoveryClient.greet(address).toCompletableFuture(), now));
      }
    }
  }

  /** Periodically logs what the node waits for, since an operator may have to start other nodes. */
  private void logWaiting(String waitReason) {
    if (System.nanoTime() - lastLoggedAt >= LOG_INTERVAL.toNanos()) {
      lastLoggedAt = System.nanoTime();
      LOG.warn(
          "node={} event=waits-for-its-cluster for=\"{}\" hint=\"{}\"",
          settings.node(),
          waitReason,
          "start a majority of the DIR's members; if most are permanently lost, see troupe recover --help");
    }
  }

  private static IllegalStateException timeoutError(Duration limit, String cause) {
    return new IllegalStateException(
        "cannot join the cluster within %d s: %s".formatted(limit.toSeconds(), cause));
  }
}
