package io.troupe.sharding.directory;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.NodeLabels;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether an OSD may be drained. {@link ReplicaSetMaintainer} then moves its replicas.
 * Pure.
 */
final class OsdDrainPlanner {

  private final ServiceLiveness liveness;
  private final ReplicaSetPlanner planner;

  OsdDrainPlanner(ServiceLiveness liveness, ReplicaSetPlanner planner) {
    this.liveness = liveness;
    this.planner = planner;
  }

  /**
   * Starts or stops draining an OSD, which then gets no new data and has its data moved. Fails with
   * EINVAL if too few OSDs would remain for some volume's new files.
   */
  Result<Optional<ClusterCatalogState>> drain(
      ClusterCatalogState state, NodeId node, boolean drains, Instant now) {
    if (state.services().stream().noneMatch(s -> s.node().equals(node) && s.has(Role.OSD))) {
      return Result.failed(Errno.ENOENT, "no OSD " + node);
    }
    if (state.draining().contains(node) == drains) {
      return Result.ok(Optional.empty());
    }
    if (!drains && NodeLabels.isCacheOnly(state.policies().node(node).labels())) {
      return Result.failed(
          Errno.EINVAL,
          "OSD " + node + " is only a cache; restart it with troupe.osd.cache-only = off");
    }
    ClusterCatalogState next = state.draining(node, drains);
    Optional<String> shortage = drains ? drainShortage(next, node, now) : Optional.empty();
    if (shortage.isPresent()) {
      return Result.failed(Errno.EINVAL, shortage.get());
    }
    int left = liveness.eligibleOsds(next, now).size();
    Optional<RegisteredVolume> tooWide =
        state.volumes().stream()
            .filter(v -> v.policy().replicas() == 1 && v.policy().striping().width() > left)
            .findFirst();
    return drains && tooWide.isPresent()
        ? Result.failed(
            Errno.EINVAL,
            "new files of volume %s need %d OSDs, and only %d others are available: start another OSD first"
                .formatted(tooWide.get().name(), tooWide.get().policy().striping().width(), left))
        : Result.ok(Optional.of(next));
  }

  /** Says which placement policy would have too few OSDs without the draining one, if any. */
  private Optional<String> drainShortage(ClusterCatalogState state, NodeId draining, Instant now) {
    for (RegisteredVolume volume : state.volumes()) {
      String policy = state.policies().volume(volume.id()).placement();
      if (policy.isEmpty()
          || planner
              .allowed(
                  state,
                  policy,
                  ReplicaSetPlacement.records(state.services(), List.of(draining)),
                  now)
              .isEmpty()) {
        continue;
      }
      SiteRule sites = SiteRule.ofPlacement(state.policies(), policy);
      List<Redundancy> used =
          state.sets().stream()
              .filter(s -> state.policies().placementOfSet(s.number()).equals(policy))
              .map(ReplicaSet::redundancy)
              .toList();
      if (!sites.sites().isEmpty()) {
        String site = state.policies().siteOf(draining);
        int share =
            Stream.concat(used.stream(), Stream.of(new Redundancy(volume.policy().replicas())))
                .mapToInt(
                    r ->
                        Collections.frequency(
                            sites.osdSlots(r, volume.policy().striping().width()), site))
                .max()
                .orElse(0);
        int others =
            sites
                .inSite(
                    planner.allowed(state, policy, liveness.eligibleOsds(state, now), now), site)
                .size();
        if (others < share) {
          return Optional.of(
              "volume %s needs %d of the OSDs of site %s, which has only %d others: start another OSD there first, or change the sites with troupe chvol"
                  .formatted(volume.name(), share, site, others));
        }
        continue;
      }
      int needed =
          used.stream()
              .mapToInt(Redundancy::minOsds)
              .reduce(
                  volume.policy().replicas() == 1 ? volume.policy().striping().width() : 1,
                  Math::max);
      int left = planner.allowed(state, policy, liveness.eligibleOsds(state, now), now).size();
      if (left < needed) {
        return Optional.of(
            "placement policy %s of volume %s needs %d OSDs, and allows only %d others: start another such OSD first, or change the policy with troupe chvol"
                .formatted(policy, volume.name(), needed, left));
      }
    }
    return Optional.empty();
  }
}
