package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.LocalFirstReplicaSelection;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PolicyGuard;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

  /** After a late call, so that a slow plug-in delays an OSD's reads for at most 2% of the time. */
  static final Duration PAUSE = Duration.ofSeconds(1);

  /** One late answer may be due to class loading or a pause of the whole process. */
  static final int LATE_CALLS_BEFORE_REPORT = 3;

  /**
   * A call for which a read stopped waiting.
   *
   * @param count of consecutive late calls, including this one
   */
  private record LateCall(CompletableFuture<?> call, long startedAtNanos, int count) {
    boolean pausesAt(long now) {
      return !call.isDone() || now - startedAtNanos < PAUSE.toNanos();
    }
  }

  private final NodeId self;
  private final Supplier<ClusterPolicies> policies;
  private final Supplier<Map<NodeId, OsdInfo>> osds;
  private final PolicyRegistry registry;
  private final Duration maxWait;

  /** The last call of each plug-in, if it was late. */
  private final Map<String, LateCall> lateCalls = new ConcurrentHashMap<>();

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
   * @param now from {@link System#nanoTime}
   */
  Optional<NodeId> select(
      VolumeId volume,
      List<NodeId> others,
      Optional<NodeId> local,
      int bytes,
      boolean isShared,
      long sequence,
      long now) {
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
        ask(policies.get().volume(volume).replicaSelection(), read, replicas, now)
            .orElseGet(() -> DEFAULT.select(read, replicas, ""));
    return Optional.of(chosen.id()).filter(id -> !id.equals(self));
  }

  private Optional<OsdInfo> ask(
      String policy, ReplicaSelectionPolicy.Read read, List<OsdInfo> replicas, long now) {
    String name = VolumePolicyNames.nameOf(policy);
    LateCall late = lateCalls.get(name);
    if (policy.isEmpty() || (late != null && late.pausesAt(now))) {
      return Optional.empty();
    }
    return registry
        .find(ReplicaSelectionPolicy.class, name)
        .flatMap(
            guard ->
                await(
                    name,
                    guard,
                    now,
                    guard
                        .<OsdInfo>callAsync(
                            p -> p.select(read, replicas, VolumePolicyNames.argumentOf(policy)),
                            answer ->
                                replicas.contains(answer)
                                    ? Optional.empty()
                                    : Optional.of("chose an OSD that it was not given"))
                        .toCompletableFuture()));
  }

  private Optional<OsdInfo> await(
      String name, PolicyGuard<?> guard, long now, CompletableFuture<Optional<OsdInfo>> call) {
    Optional<OsdInfo> answer =
        call.copy()
            .completeOnTimeout(Optional.empty(), maxWait.toNanos(), TimeUnit.NANOSECONDS)
            .join();
    if (answer.isPresent() || (call.isDone() && call.join().isEmpty())) {
      lateCalls.remove(name);
      return answer;
    }
    LateCall late =
        lateCalls.merge(
            name,
            new LateCall(call, now, 1),
            (last, next) -> last.pausesAt(now) ? last : new LateCall(call, now, last.count() + 1));
    if (late.count() >= LATE_CALLS_BEFORE_REPORT) {
      // The guard itself reports a call that fails or times out.
      var unused =
          call.thenAccept(
              lateAnswer ->
                  lateAnswer.ifPresent(
                      osd ->
                          guard.reportFault(
                              "keeps taking more than the "
                                  + maxWait.toMillis()
                                  + " ms that a read waits")));
    }
    return answer;
  }
}
