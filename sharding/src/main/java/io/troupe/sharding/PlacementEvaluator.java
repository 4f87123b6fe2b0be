package io.troupe.sharding;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.FreeSpacePlacement;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PlacementPolicy;
import io.troupe.actors.policy.PolicyGuard;
import io.troupe.actors.policy.PolicyRegistry;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.jspecify.annotations.Nullable;

/**
 * Runs the placement policies of one node, and caches their answers until the OSDs change, so that
 * no policy runs per file. Only the first call of a plug-in is awaited in full; after that, callers
 * use its previous answer while it is slow. Thread-safe.
 */
public final class PlacementEvaluator implements Extension {
  private static final Id ID = new Id();
  private static final PlacementPolicy DEFAULT = new FreeSpacePlacement();

  /**
   * A plug-in is asked again after this time even in an idle cluster, since it may have recovered.
   */
  private static final long PLUGIN_MAX_AGE_NANOS = Duration.ofSeconds(5).toNanos();

  /** How long a caller waits for an answer to replace an outdated one. */
  private static final long REFRESH_WAIT_MILLIS = 20;

  /** Bounds the cache, which keeps the policies of removed volumes. */
  private static final int MAX_CACHED_POLICIES = 1_000;

  /** The OSDs of one view. */
  private record Osds(
      List<RegisteredNode> services, List<NodePolicies> nodes, Map<NodeId, OsdInfo> byId) {}

  /** The latest call of a policy, and the answer of the call before. */
  private record Call(
      Osds osds,
      long startedAtNanos,
      CompletableFuture<PlacementWeights> answer,
      Optional<PlacementWeights> previous) {
    PlacementWeights latest() {
      return answer.isDone() ? answer.join() : previous.orElseGet(answer::join);
    }
  }

  private final PolicyRegistry registry;
  private final LongSupplier nanoClock;
  private final Map<String, Call> calls = new ConcurrentHashMap<>();
  private volatile Osds osds = new Osds(List.of(), List.of(), Map.of());

  public PlacementEvaluator(PolicyRegistry registry, LongSupplier nanoClock) {
    this.registry = registry;
    this.nanoClock = nanoClock;
  }

  public static PlacementEvaluator get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Returns the OSDs of a view as policies see them. */
  public Map<NodeId, OsdInfo> osds(ClusterView view, ClusterPolicies policies) {
    return describe(view, policies).byId();
  }

  private Osds describe(ClusterView view, ClusterPolicies policies) {
    Osds known = osds;
    if (known.services().equals(view.services()) && known.nodes().equals(policies.nodes())) {
      return known;
    }
    Map<NodeId, OsdInfo> byId = new LinkedHashMap<>();
    for (RegisteredNode status : view.services()) {
      NodeRegistration s = status.record();
      if (s.has(Role.OSD)) {
        byId.put(
            s.node(),
            new OsdInfo(
                s.node(),
                s.host(),
                s.zone(),
                NodeLabels.byKey(policies.node(s.node()).labels()),
                s.capacityBytes(),
                s.freeBytes(),
                s.loadMibPerSecond(),
                status.online()));
      }
    }
    Osds described = new Osds(view.services(), policies.nodes(), Collections.unmodifiableMap(byId));
    osds = described;
    return described;
  }

  /**
   * Returns the weights for a set's members and shards. If no volume has its policy any more, any
   * OSD will do, so that the set cannot block a drain.
   */
  public PlacementWeights weightsOfSet(ClusterView view, ClusterPolicies policies, int set) {
    String placement = policies.placementOfSet(set);
    return policies.isPlacementUsed(placement)
        ? weights(view, policies, placement)
        : new PlacementWeights(
            weights(view, policies, "").weights(), PlacementWeights.Origin.FALLBACK);
  }

  /**
   * Returns the weights of a policy, or those of the default policy if it fails.
   *
   * @param placement as in {@link VolumePolicyNames#placement}
   */
  public PlacementWeights weights(ClusterView view, ClusterPolicies policies, String placement) {
    Osds current = describe(view, policies);
    Call last = calls.get(placement);
    if (last != null && (!last.answer().isDone() || isValid(last, current))) {
      return last.latest();
    }
    if (calls.size() >= MAX_CACHED_POLICIES) {
      calls.clear();
    }
    Call next =
        new Call(
            current,
            nanoClock.getAsLong(),
            ask(
                SiteList.policyInPlacement(placement),
                inSites(current, SiteList.inPlacement(placement))),
            Optional.ofNullable(last).map(Call::latest));
    calls.put(placement, next);
    return next.previous().isEmpty()
        ? next.latest()
        : next.answer()
            .copy()
            .completeOnTimeout(next.previous().get(), REFRESH_WAIT_MILLIS, TimeUnit.MILLISECONDS)
            .join();
  }

  /** A policy sees only the OSDs of the volume's sites, so that even its fallback stays in them. */
  private static List<OsdInfo> inSites(Osds osds, SiteList sites) {
    return osds.byId().values().stream().filter(osd -> sites.allows(osd.site())).toList();
  }

  private boolean isValid(Call call, Osds current) {
    return call.osds().equals(current)
        && (call.latest().origin() == PlacementWeights.Origin.BUILT_IN
            || nanoClock.getAsLong() - call.startedAtNanos() < PLUGIN_MAX_AGE_NANOS);
  }

  private CompletableFuture<PlacementWeights> ask(String placement, List<OsdInfo> candidates) {
    if (placement.isEmpty() || candidates.isEmpty()) {
      return completedFuture(byDefault(candidates, PlacementWeights.Origin.BUILT_IN));
    }
    Optional<PolicyGuard<PlacementPolicy>> guard =
        registry.find(PlacementPolicy.class, VolumePolicyNames.nameOf(placement));
    if (guard.isEmpty()) {
      return completedFuture(byDefault(candidates, PlacementWeights.Origin.FALLBACK));
    }
    boolean isBuiltIn = guard.get().status().isBuiltIn();
    String argument = VolumePolicyNames.argumentOf(placement);
    return guard
        .get()
        .<Map<OsdInfo, Double>>callAsync(
            policy -> copyOf(policy.weigh(candidates, argument)),
            answer -> isBuiltIn ? Optional.empty() : problemOf(answer, candidates))
        .thenApply(
            answer ->
                answer
                    .map(
                        weights ->
                            positive(
                                weights,
                                isBuiltIn
                                    ? PlacementWeights.Origin.BUILT_IN
                                    : PlacementWeights.Origin.PLUGIN))
                    .orElseGet(() -> byDefault(candidates, PlacementWeights.Origin.FALLBACK)))
        .toCompletableFuture();
  }

  private static Map<OsdInfo, Double> copyOf(@Nullable Map<OsdInfo, Double> answer) {
    return answer == null ? Map.of() : new HashMap<>(answer);
  }

  private static Optional<String> problemOf(Map<OsdInfo, Double> answer, List<OsdInfo> candidates) {
    if (!new HashSet<>(candidates).containsAll(answer.keySet())) {
      return Optional.of("weighed an OSD that it was not given");
    }
    for (Double weight : answer.values()) {
      if (weight == null || !Double.isFinite(weight) || weight < 0) {
        return Optional.of(
            "returned the weight " + weight + "; weights must be finite and not negative");
      }
    }
    return answer.values().stream().anyMatch(weight -> weight > 0)
        ? Optional.empty()
        : Optional.of("gave no OSD a positive weight");
  }

  private static PlacementWeights byDefault(
      List<OsdInfo> candidates, PlacementWeights.Origin origin) {
    return positive(DEFAULT.weigh(candidates, ""), origin);
  }

  private static PlacementWeights positive(
      Map<OsdInfo, Double> answer, PlacementWeights.Origin origin) {
    return new PlacementWeights(
        answer.entrySet().stream()
            .filter(e -> e.getValue() > 0)
            .collect(Collectors.toMap(e -> e.getKey().id(), Map.Entry::getValue)),
        origin);
  }

  private static final class Id extends ExtensionId<PlacementEvaluator> {
    @Override
    public PlacementEvaluator createExtension(ActorSystem<?> system) {
      return new PlacementEvaluator(PolicyRegistry.get(system), System::nanoTime);
    }
  }
}
