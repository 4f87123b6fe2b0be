package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Plans the replica sets that a volume or a redundancy needs, on the OSDs that its placement policy
 * allows. Pure.
 */
final class ReplicaSetPlanner {

  private final ServiceLiveness liveness;

  private PlacementEvaluator placement =
      new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0);

  ReplicaSetPlanner(ServiceLiveness liveness) {
    this.liveness = liveness;
  }

  /** Replaces the evaluator that knows only the built-in placement policies. */
  void usePlacement(PlacementEvaluator evaluator) {
    placement = evaluator;
  }

  /** Adds the replica sets that a new volume needs, or returns the error that prevents them. */
  Result<ClusterCatalogState> withSets(
      ClusterCatalogState state, VolumePolicyNames names, VolumePolicy volume, Instant now) {
    return volume.replicas() > Redundancy.MAX_COPIES
        ? invalidReplicas(volume.replicas())
        : withSets(
            state,
            names.placement(),
            names.defaultRedundancy(volume.replicas()),
            volume.striping().width(),
            now);
  }

  /** Adds the sets that {@link #planSets} finds missing. */
  Result<ClusterCatalogState> withSets(
      ClusterCatalogState state, String policy, int replicas, int width, Instant now) {
    return planSets(state, policy, replicas, width, now)
        .map(missing -> state.withNewSets(missing, policy));
  }

  /**
   * Adds the sets for a volume's default redundancy and for that of its root directory, if that is
   * not 0.
   */
  Result<ClusterCatalogState> withSetsOf(
      ClusterCatalogState state, RegisteredVolume volume, int rootRedundancy, Instant now) {
    VolumePolicyNames names = state.policies().volume(volume.id());
    int byDefault = names.defaultRedundancy(volume.policy().replicas());
    int width = volume.policy().striping().width();
    Result<ClusterCatalogState> forRoot =
        withSets(
            state, names.placement(), rootRedundancy > 0 ? rootRedundancy : byDefault, width, now);
    return forRoot instanceof Result.Ok<ClusterCatalogState>(ClusterCatalogState next)
        ? withSets(next, names.placement(), byDefault, width, now)
        : forRoot;
  }

  /**
   * Plans the additional replica sets for a placement policy, a {@link Redundancy#number} and a
   * stripe width.
   */
  Result<List<ReplicaSet>> planSets(
      ClusterCatalogState state, String policy, int replicas, int width, Instant now) {
    if (replicas == 1) {
      return policy.isEmpty()
          ? Result.ok(List.of())
          : this.<List<ReplicaSet>>shortage(
                  state,
                  policy,
                  new Redundancy(1),
                  width,
                  width == 1
                      ? "a file needs 1 OSD"
                      : "stripe width " + width + " needs as many OSDs",
                  now)
              .orElse(Result.ok(List.of()));
    }
    if (!Redundancy.isValid(replicas)) {
      return invalidReplicas(replicas);
    }
    Redundancy redundancy = new Redundancy(replicas);
    if (redundancy.code().isPresent()
        && !ClusterFeature.CODES_AND_POLICIES.isEnabled(state.protocol())) {
      return Result.failed(
          Errno.EAGAIN,
          "erasure codes need a newer version of Troupe than some of the registered nodes run");
    }
    return this.<List<ReplicaSet>>shortage(
            state, policy, redundancy, width, requirement(redundancy), now)
        .orElseGet(() -> missingSets(state, policy, redundancy, width, now));
  }

  private Result<List<ReplicaSet>> missingSets(
      ClusterCatalogState state, String policy, Redundancy redundancy, int width, Instant now) {
    List<NodeRegistration> online = liveness.eligibleOsds(state, now);
    SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
    HostRule hosts =
        HostRule.of(
            osdView(state, now),
            ReplicaSetPlacement.nodes(allowed(state, policy, state.services(), now))::contains,
            PlacementScope.sitesOf(state.policies(), policy));
    Predicate<ReplicaSet> sharesPolicy =
        rules(osdView(state, now), state.policies()).hasPlacement(policy);
    List<ReplicaSet> missing =
        ReplicaSetPlacement.missing(
            sites,
            hosts,
            state.sets(),
            sharesPolicy,
            redundancy,
            allowed(state, policy, online, now),
            width);
    long present =
        state.sets().stream()
            .filter(sharesPolicy.and(s -> s.redundancy().equals(redundancy)))
            .count();
    return missing.isEmpty()
            && present < width
            && ReplicaSet.nextNumber(state.sets(), redundancy.code()).isPresent()
        ? Result.failed(
            Errno.EAGAIN,
            "too few hosts are available to keep the replicas of data with %s apart: start or remove the offline OSDs, or add a host"
                .formatted(redundancy))
        : Result.ok(WitnessPlacement.forNew(sites, state, missing, online));
  }

  /**
   * Returns the error if a placement policy allows fewer OSDs than a file needs, in all or in one
   * site.
   */
  private <T> Optional<Result<T>> shortage(
      ClusterCatalogState state,
      String policy,
      Redundancy redundancy,
      int width,
      String requirement,
      Instant now) {
    List<NodeRegistration> eligible =
        allowed(state, policy, liveness.eligibleOsds(state, now), now);
    List<NodeRegistration> osds = state.services().stream().filter(s -> s.has(Role.OSD)).toList();
    SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
    if (!sites.sites().isEmpty()) {
      String name = SiteList.policyInPlacement(policy);
      return sites.shortage(
          sites.osdSlots(redundancy, width),
          "data with " + redundancy + (name.isEmpty() ? "" : " and placement policy " + name),
          Role.OSD,
          allowed(state, policy, osds, now),
          eligible);
    }
    int needed = redundancy.number() == 1 ? width : redundancy.minOsds();
    int online = eligible.size();
    if (online >= needed) {
      return Optional.empty();
    }
    int registered = allowed(state, policy, osds, now).size();
    String message =
        policy.isEmpty()
            ? "%s, but only %d of %d are online".formatted(requirement, online, registered)
            : "%s, but placement policy %s allows only %d (%d online); see the labels in troupe osd list"
                .formatted(requirement, policy, registered, online);
    return Optional.of(Result.failed(registered < needed ? Errno.EINVAL : Errno.EAGAIN, message));
  }

  private static String requirement(Redundancy redundancy) {
    return redundancy.code().isPresent()
        ? "%s needs %d OSDs".formatted(redundancy, redundancy.minOsds())
        : redundancy.copies() + " replicas need as many OSDs";
  }

  private static <T> Result<T> invalidReplicas(int replicas) {
    return Result.failed(
        Errno.EINVAL, "replicas must be 1 to " + Redundancy.MAX_COPIES + ", not " + replicas);
  }

  SetPlacementRules rules(ClusterView view, ClusterPolicies policies) {
    return SetPlacementRules.of(view, policies, placement);
  }

  /** Returns the OSDs among these that a placement policy allows. */
  List<NodeRegistration> allowed(
      ClusterCatalogState state, String policy, List<NodeRegistration> osds, Instant now) {
    if (policy.isEmpty()) {
      return osds;
    }
    PlacementWeights weights = placement.weights(osdView(state, now), state.policies(), policy);
    return osds.stream().filter(s -> weights.allows(s.node())).toList();
  }

  /**
   * The current services and sets. Unlike {@link DirServiceStateMachine#view}, it may be called for
   * a state that is not stored yet.
   */
  ClusterView osdView(ClusterCatalogState state, Instant now) {
    return new ClusterView(
        ViewVersion.NONE,
        state.services().stream()
            .map(s -> liveness.status(s, now).draining(state.draining().contains(s.node())))
            .toList(),
        List.of(),
        Optional.empty(),
        ProtocolVersions.FIRST,
        state.sets());
  }
}
