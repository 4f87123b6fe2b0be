package io.troupe.actors.cache;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.NodeLabels;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Keeps a volume's data off the OSDs that operators treat as disposable caches. Pure. */
public record CacheOsds(ClusterView view, ClusterPolicies policies, VolumeId volume) {
  /** Whether an OSD may have been started just for its cache. */
  private boolean isCache(NodeRegistration osd) {
    List<String> labels = policies.node(osd.node()).labels();
    return NodeLabels.isCacheOnly(labels)
        || (NodeLabels.mayBeCacheOnly(labels) && !osd.has(Role.DIR) && !osd.has(Role.MRC));
  }

  /**
   * Whether the volume has too few other OSDs for its unreplicated files. Offline and full OSDs
   * count, so that an outage sends no file to a cache. A DIR or MRC with a cache does not count:
   * where all nodes share one configuration, it would get every file.
   *
   * @param isAllowed whether the volume's placement policy and sites allow such files on an OSD
   */
  private boolean areNeeded(Predicate<NodeId> isAllowed) {
    int width = view.stripeWidth(volume);
    return view.services().stream()
            .filter(s -> !s.drains())
            .map(RegisteredNode::record)
            .filter(s -> s.has(Role.OSD) && isAllowed.test(s.node()))
            .filter(s -> !NodeLabels.mayBeCacheOnly(policies.node(s.node()).labels()))
            .limit(width)
            .count()
        < width;
  }

  /** Returns the caches that get none of the volume's unreplicated files, or of its other files. */
  public Set<NodeId> avoided(boolean isUnreplicated) {
    return avoidedUnless(() -> !isUnreplicated || areNeededByLabels());
  }

  /** As {@link #avoided} for unreplicated files, on a node that can run the placement policy. */
  public Set<NodeId> avoidedAmong(Predicate<NodeId> isAllowed) {
    return avoidedUnless(() -> areNeeded(isAllowed));
  }

  private Set<NodeId> avoidedUnless(BooleanSupplier takeData) {
    Set<NodeId> caches = new HashSet<>();
    policies.nodes().stream()
        .filter(n -> NodeLabels.mayBeCacheOnly(n.labels()))
        .flatMap(n -> view.service(n.node()).stream())
        .map(RegisteredNode::record)
        .filter(this::isCache)
        .forEach(s -> caches.add(s.node()));
    if (!caches.isEmpty() && takeData.getAsBoolean()) {
      caches.removeIf(osd -> !NodeLabels.isCacheOnly(policies.node(osd).labels()));
    }
    return caches;
  }

  private boolean areNeededByLabels() {
    List<NodeId> excluded = policies.excludedOsds(view, volume);
    SiteList sites = policies.volume(volume).sites();
    return areNeeded(osd -> !excluded.contains(osd) && sites.isPrimary(policies.siteOf(osd)));
  }
}
