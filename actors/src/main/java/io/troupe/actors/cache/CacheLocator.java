package io.troupe.actors.cache;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.placement.RendezvousHashing;
import io.troupe.actors.policy.NodeLabels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Knows the online OSDs that have a cache, and computes which one holds an object for its site.
 * Immutable.
 */
public final class CacheLocator {
  public static final CacheLocator NONE = new CacheLocator(new TreeMap<>(), SiteTopology.NONE);

  /** Bounds the probes for one object. */
  private static final int MAX_PEERS = 16;

  /** Measured round trips of equally distant sites differ by less. */
  private static final Duration ROUND_TRIP_TOLERANCE = Duration.ofMillis(10);

  private record Cache(NodeId node, long sizeBytes) {}

  private final SortedMap<String, List<Cache>> bySite;
  private final SiteTopology topology;

  private CacheLocator(SortedMap<String, List<Cache>> bySite, SiteTopology topology) {
    this.bySite = bySite;
    this.topology = topology;
  }

  /** Finds the caches of a view. Those without a site form the site with the empty name. */
  public static CacheLocator of(ClusterView view, SiteTopology topology) {
    SortedMap<String, List<Cache>> bySite = new TreeMap<>();
    for (NodePolicies node :
        !ClusterFeature.SITES.isEnabled(view)
            ? List.<NodePolicies>of()
            : topology.policies().nodes()) {
      long sizeBytes = NodeLabels.cacheBytesIn(node.labels());
      if (sizeBytes > 0
          && view.service(node.node())
              .filter(s -> s.online() && s.record().has(Role.OSD))
              .isPresent()) {
        bySite
            .computeIfAbsent(NodeLabels.siteIn(node.labels()), site -> new ArrayList<>())
            .add(new Cache(node.node(), sizeBytes));
      }
    }
    return bySite.isEmpty() ? NONE : new CacheLocator(bySite, topology);
  }

  public boolean isEmpty() {
    return bySite.isEmpty();
  }

  /** Returns the sites that have a cache, sorted. */
  public List<String> sites() {
    return List.copyOf(bySite.keySet());
  }

  public List<NodeId> cachesIn(String site) {
    return bySite.getOrDefault(site, List.of()).stream().map(Cache::node).toList();
  }

  /** Returns the object's home: the one cache of a site that holds it. */
  public Optional<NodeId> home(String site, FileId file, long object) {
    return home(site, file, object, node -> true);
  }

  /** Uses rendezvous hashing, weighted by the sizes of the caches. */
  private Optional<NodeId> home(
      String site, FileId file, long object, Predicate<NodeId> isCandidate) {
    Optional<NodeId> best = Optional.empty();
    double bestScore = 0;
    for (Cache cache : bySite.getOrDefault(site, List.of())) {
      double uniform = ((rank(cache.node(), file, object) >>> 12) + 0.5) / (1L << 52);
      double score = RendezvousHashing.score((double) cache.sizeBytes(), uniform);
      if (score > bestScore && isCandidate.test(cache.node())) {
        best = Optional.of(cache.node());
        bestScore = score;
      }
    }
    return best;
  }

  /**
   * Returns the cache from which this process reads an object; empty if its site has none, or if
   * the master is as near.
   */
  public Optional<NodeId> homeForReads(FileId file, long object, NodeId master) {
    String site = topology.ownSite();
    return !site.isEmpty() && site.equals(topology.siteOf(master))
        ? Optional.empty()
        : home(site, file, object).filter(home -> !home.equals(master));
  }

  /**
   * Returns the caches that a cache asks before it fetches from the master, nearest first: the
   * object's home in each other site, and its second choice in the own site, which was the home
   * before this cache joined.
   *
   * @param isFill whether sparing the origin matters more than the distance
   */
  public List<NodeId> peers(
      NodeId self, FileId file, long object, Optional<NodeId> master, boolean isFill) {
    Duration limit =
        master
            .filter(node -> !isFill || topology.siteOf(node).equals(topology.ownSite()))
            .map(topology::roundTripTo)
            .map(toMaster -> toMaster.multipliedBy(2).plus(ROUND_TRIP_TOLERANCE))
            .orElse(Duration.ofDays(1));
    return bySite.keySet().stream()
        .flatMap(site -> home(site, file, object, node -> !node.equals(self)).stream())
        .filter(peer -> topology.roundTripTo(peer).compareTo(limit) <= 0)
        .sorted(Comparator.comparing(topology::roundTripTo))
        .limit(MAX_PEERS)
        .toList();
  }

  /**
   * A pseudo-random number that all nodes agree on. Of several caches that want an object at once,
   * the one with the highest rank fetches it from the master.
   */
  public static long rank(NodeId node, FileId file, long object) {
    long ofFile = mix(file.volume().uuid().getLeastSignificantBits() ^ mix(file.inode()));
    return mix(
        mix(ofFile + object)
            ^ mix(
                node.uuid().getMostSignificantBits() ^ mix(node.uuid().getLeastSignificantBits())));
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
