package io.troupe.actors.directory;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Limits the replicas of a set on one host: to one if there are enough hosts, and otherwise to a
 * minority if that is possible. With still fewer hosts there is no limit.
 *
 * <p>Full, offline and draining OSDs count as available until they are removed, so that only an
 * operator lifts the limit. Pure.
 */
public final class HostRule {
  public static final HostRule NONE = new HostRule(List.of(), osd -> true, List.of());

  private static final int UNLIMITED = Integer.MAX_VALUE;

  private final Map<NodeId, String> hostOf = new HashMap<>();
  private final Set<NodeId> available = new HashSet<>();
  private final List<List<NodeId>> sites;
  private final Map<Integer, Map<String, Integer>> limitsBySize = new ConcurrentHashMap<>();

  private HostRule(
      List<NodeRegistration> nodes, Predicate<NodeId> isAvailable, List<List<NodeId>> sites) {
    this.sites = sites;
    nodes.stream().filter(s -> s.has(Role.OSD)).forEach(s -> hostOf.put(s.node(), s.host()));
    hostOf.keySet().stream().filter(isAvailable).forEach(available::add);
  }

  /**
   * Returns the rule for the sets of one placement policy.
   *
   * @param isAllowed whether the policy allows an OSD
   * @param sites see {@link PlacementScope#sites}
   */
  public static HostRule of(
      ClusterView view, Predicate<NodeId> isAllowed, List<List<NodeId>> sites) {
    return new HostRule(
        view.services().stream().map(RegisteredNode::record).toList(), isAllowed, sites);
  }

  /**
   * Returns the hosts that may hold no replica beside the others.
   *
   * @param size the final number of replicas
   */
  public Set<String> hostsAtLimit(Collection<NodeId> others, int size) {
    Map<String, Integer> limits = limits(size);
    Map<String, Integer> atLimit = countByHost(others);
    atLimit.entrySet().removeIf(e -> e.getValue() < limits.getOrDefault(e.getKey(), UNLIMITED));
    return atLimit.keySet();
  }

  /** Returns the hosts that have too many of a set's replicas. */
  public List<String> overloadedHosts(ReplicaSet set) {
    Map<String, Integer> counts = countByHost(set.replicas());
    if (counts.size() == set.replicas().size()) {
      return List.of();
    }
    return counts.entrySet().stream()
        .filter(
            e ->
                e.getValue() > 1
                    && e.getValue()
                        > limits(set.replicas().size()).getOrDefault(e.getKey(), UNLIMITED))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns the sets that take new files: those that keep this rule, even if they are full, or all
   * if too few keep it.
   *
   * @param width the number of sets that a file needs
   */
  public List<ReplicaSet> forNewFiles(List<ReplicaSet> sets, int width) {
    List<ReplicaSet> separated =
        sets.stream().filter(set -> overloadedHosts(set).isEmpty()).toList();
    return separated.size() >= width ? separated : sets;
  }

  /** Returns the most shards of a stripe that one host may have. */
  int shardLimit(ErasureCode code) {
    int attainable = evenShares(code.shards()).values().stream().reduce(0, Math::max);
    return attainable <= code.parityShards() ? code.parityShards() : UNLIMITED;
  }

  private Map<String, Integer> limits(int size) {
    return limitsBySize.computeIfAbsent(size, this::computeLimits);
  }

  private Map<String, Integer> computeLimits(int size) {
    Map<String, Integer> limits = evenShares(size);
    limits.values().removeIf(share -> share > 1 && share >= Math.ceilDiv(size, 2));
    return limits;
  }

  /** The share that each host must accept. It is higher in a site that has too few hosts. */
  private Map<String, Integer> evenShares(int pieces) {
    Map<String, Integer> shares = evenShares(available, pieces);
    PlacementScope.siteShares(sites, pieces)
        .forEach(
            (site, share) ->
                evenShares(site.stream().filter(available::contains).toList(), share)
                    .forEach((host, most) -> shares.merge(host, most, Math::max)));
    return shares;
  }

  private Map<String, Integer> evenShares(Collection<NodeId> osds, int pieces) {
    Map<String, Integer> hosts = countByHost(osds);
    int share =
        IntStream.range(1, pieces)
            .filter(
                most ->
                    hosts.values().stream().mapToInt(disks -> Math.min(disks, most)).sum()
                        >= pieces)
            .findFirst()
            .orElse(pieces);
    hosts.replaceAll((host, disks) -> share);
    return hosts;
  }

  private Map<String, Integer> countByHost(Collection<NodeId> osds) {
    Map<String, Integer> counts = new HashMap<>();
    for (NodeId osd : osds) {
      String host = hostOf.get(osd);
      if (host != null) {
        counts.merge(host, 1, Integer::sum);
      }
    }
    return counts;
  }
}
