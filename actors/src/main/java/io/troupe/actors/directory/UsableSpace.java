package io.troupe.actors.directory;

import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Converts the raw space of OSDs into the file data that a volume can store at rest. Space that
 * hosts, zones and sites leave unreachable does not count. Pure.
 *
 * @param width the volume's stripe width
 */
public record UsableSpace(
    ClusterView view, PlacementScope scope, Redundancy redundancy, int width) {
  /** Returns what would fit on empty disks. */
  public long totalBytes() {
    return project(NodeRegistration::capacityBytes);
  }

  /** Returns what still fits. */
  public long freeBytes() {
    return project(NodeRegistration::freeBytes);
  }

  /**
   * Returns the hosts of the full disks in the set that has the fewest. There are none while any
   * set for new files has space.
   */
  public List<String> hostsToExtend(Predicate<NodeRegistration> isFull) {
    List<RegisteredNode> osds = osds();
    return sets(osds, hostRule()).stream()
        .map(
            disks ->
                Arrays.stream(disks)
                    .mapToObj(i -> osds.get(i).record())
                    .filter(isFull)
                    .map(NodeRegistration::host)
                    .distinct()
                    .sorted()
                    .toList())
        .min(Comparator.comparingInt(List::size))
        .orElse(List.of());
  }

  private long project(ToLongFunction<NodeRegistration> space) {
    List<RegisteredNode> osds = osds();
    long[] bytes = osds.stream().map(RegisteredNode::record).mapToLong(space).toArray();
    FillProjection projection = new FillProjection(Arrays.stream(bytes).asDoubleStream().toArray());
    if (redundancy.number() == 1) {
      IntStream disks = sites(osds, 1).getFirst().hosts().stream().flatMapToInt(Arrays::stream);
      return width == 1
          ? disks.mapToLong(i -> bytes[i]).sum()
          : projection.fill(disks.mapToObj(i -> new int[] {i}).toList(), width, Optional.empty());
    }
    HostRule hosts = hostRule();
    List<int[]> sets = sets(osds, hosts);
    Optional<FillProjection.Spread> shards =
        redundancy
            .code()
            .map(
                code ->
                    new FillProjection.Spread(
                        sites(osds, code.shards()), code.dataShards(), hosts.shardLimit(code)));
    // An outage of all sets must not look like a full volume.
    if (sets.isEmpty()) {
      return Arrays.stream(bytes).sum() / redundancy.copies();
    }
    long future =
        (shards.isEmpty() && ClusterFeature.BOUNDED_SETS.isEnabled(view))
            ? inFutureSets(osds, space)
            : 0;
    // The present sets can take more, for example while a host is offline.
    boolean usesAllSpace =
        future > 0
            && future == Arrays.stream(bytes).sum() / redundancy.copies()
            && sets.stream().allMatch(disks -> disks.length == redundancy.copies());
    if (usesAllSpace) {
      return future;
    }
    return Math.max(future, projection.fill(sets, width, shards));
  }

  private long inFutureSets(List<RegisteredNode> osds, ToLongFunction<NodeRegistration> space) {

    FutureSetSpace future =
        FutureSetSpace.like(
            servingSets().stream()
                .map(
                    set ->
                        set.replicas().stream()
                            .flatMap(n -> view.service(n).stream())
                            .map(RegisteredNode::record)
                            .toList())
                .toList());
    List<NodeRegistration> targets =
        osds.stream().filter(s -> !s.drains()).map(RegisteredNode::record).toList();
    return PlacementScope.siteShares(scope.sites(), redundancy.copies()).entrySet().stream()
        .mapToLong(
            site -> {
              Set<NodeId> inSite = Set.copyOf(site.getKey());
              return future.bytes(
                  targets.stream().filter(s -> inSite.contains(s.node())).toList(),
                  space,
                  site.getValue());
            })
        .min()
        .orElseGet(() -> future.bytes(targets, space, redundancy.copies()));
  }

  private List<ReplicaSet> servingSets() {
    Set<Integer> excluded = Set.copyOf(scope.excludedSets());
    return view.setsWithQuorum().stream()
        .filter(s -> s.redundancy().equals(redundancy) && !excluded.contains(s.number()))
        .toList();
  }

  private List<RegisteredNode> osds() {
    Set<NodeId> excluded = Set.copyOf(scope.excludedOsds());
    return view.online(Role.OSD).stream()
        .filter(s -> !excluded.contains(s.record().node()))
        .toList();
  }

  private HostRule hostRule() {
    return HostRule.of(
        view, Predicate.not(Set.copyOf(scope.excludedOsds())::contains), scope.sites());
  }

  /** Returns the online replicas of each set that takes new files, as indices of the OSDs. */
  private List<int[]> sets(List<RegisteredNode> osds, HostRule hosts) {
    Map<NodeId, Integer> indices = new HashMap<>();
    osds.forEach(s -> indices.put(s.record().node(), indices.size()));
    return hosts.forNewFiles(servingSets(), width).stream()
        .map(
            s ->
                s.replicas().stream()
                    .mapToInt(n -> indices.getOrDefault(n, -1))
                    .filter(i -> i >= 0)
                    .toArray())
        .filter(disks -> disks.length > 0)
        .toList();
  }

  private List<FillProjection.Site> sites(List<RegisteredNode> osds, int pieces) {
    return scope.sites().isEmpty()
        ? List.of(site(osds, osd -> true, pieces))
        : PlacementScope.siteShares(scope.sites(), pieces).entrySet().stream()
            .map(e -> site(osds, Set.copyOf(e.getKey())::contains, e.getValue()))
            .toList();
  }

  private static FillProjection.Site site(
      List<RegisteredNode> osds, Predicate<NodeId> isInSite, int pieces) {
    Map<String, List<Integer>> hosts =
        IntStream.range(0, osds.size())
            .filter(i -> !osds.get(i).drains() && isInSite.test(osds.get(i).record().node()))
            .boxed()
            .collect(Collectors.groupingBy(i -> osds.get(i).record().host()));
    return new FillProjection.Site(
        hosts.values().stream().map(disks -> disks.stream().mapToInt(i -> i).toArray()).toList(),
        pieces);
  }
}
