package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.LocalFirstReplicaSelection;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Runs the replica selection policy of a volume for the reads that this OSD serves as a master.
 * Thread-safe.
 */
public final class VolumeReplicaSelector {
  private static final ReplicaSelectionPolicy DEFAULT = new LocalFirstReplicaSelection();

  /** How long a read waits for a plug-in. */
  static final Duration MAX_WAIT = Duration.ofMillis(20);

  private final NodeId self;
  private final Supplier<ClusterPolicies> policies;
  private final Supplier<Map<NodeId, OsdInfo>> osds;
  private final PolicyRegistry registry;
  private final Duration maxWait;

  /**
   * The plug-ins that have not finished a call for which a read stopped waiting. Reads do not call
   * them meanwhile.
   */
  private final Set<String> overdue = ConcurrentHashMap.newKeySet();

  VolumeReplicaSelector(
      NodeId self,
      Supplier<ClusterPolicies> policies,
      Supplier<Map<NodeId, OsdInfo>> osds,
      PolicyRegistry registry,
      Duration maxWait) {
    this.self = self;
    this.policies = policies;
    this.osds = osds;
    this.registry = registry;
    this.maxWait = maxWait;
  }

  /** Creates the selector of a node that has joined its cluster. */
  public static VolumeReplicaSelector of(ActorSystem<?> system) {
    ClusterViewCache cluster = ClusterViewCache.get(system);
    PlacementEvaluator evaluator = PlacementEvaluator.get(system);
    return new VolumeReplicaSelector(
        cluster.self(),
        cluster::policies,
        () -> evaluator.osds(cluster.view(), cluster.policies()),
        PolicyRegistry.get(system),
        MAX_WAIT);
  }

  /** Whether the default policy applies, which leaves a lone remote reader with the master. */
  boolean hasDefaultPolicy(VolumeId volume) {
    return policies.get().volume(volume).replicaSelection().isEmpty();
  }

  /**
   * Chooses the member to read from; empty for this OSD.
   *
   * @param others the other members that can serve the read
   * @param local the one among them on the client's host
   */
  Optional<NodeId> select(
      VolumeId volume,
      List<NodeId> others,
      Optional<NodeId> local,
      int bytes,
      boolean isShared,
      long sequence) {
    Map<NodeId, OsdInfo> known = osds.get();
    List<OsdInfo> replicas =
        Stream.concat(Stream.of(self), others.stream())
            .map(known::get)
            .filter(Objects::nonNull)
            .toList();
    if (replicas.size() < 2 || !known.containsKey(self)) {
      return Optional.empty();
    }
    ReplicaSelectionPolicy.Read read =
        new ReplicaSelectionPolicy.Read(bytes, local.map(known::get), isShared, sequence);
    OsdInfo chosen =
        ask(policies.get().volume(volume).replicaSelection(), read, replicas)
            .orElseGet(() -> DEFAULT.select(read, replicas, ""));
    return Optional.of(chosen.id()).filter(id -> !id.equals(self));
  }

  private Optional<OsdInfo> ask(
      String policy, ReplicaSelectionPolicy.Read read, List<OsdInfo> replicas) {
    String name = VolumePolicyNames.nameOf(policy);
    if (policy.isEmpty() || overdue.contains(name)) {
      return Optional.empty();
    }
    return registry
        .find(ReplicaSelectionPolicy.class, name)
        .flatMap(
            guard ->
                await(
                    name,
                    guard
                        .<OsdInfo>callAsync(
                            p -> p.select(read, replicas, VolumePolicyNames.argumentOf(policy)),
                            answer ->
                                replicas.contains(answer)
                                    ? Optional.empty()
                                    : Optional.of("chose an OSD that it was not given"))
                        .toCompletableFuture()));
  }

  private Optional<OsdInfo> await(String name, CompletableFuture<Optional<OsdInfo>> call) {
    Optional<OsdInfo> answer =
        call.copy()
            .completeOnTimeout(Optional.empty(), maxWait.toNanos(), TimeUnit.NANOSECONDS)
            .join();
    if (!call.isDone() && overdue.add(name)) {
      var unused = call.thenRun(() -> overdue.remove(name));
    }
    return answer;
  }
}
