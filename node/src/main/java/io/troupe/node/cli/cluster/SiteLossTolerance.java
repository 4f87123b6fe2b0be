package io.troupe.node.cli.cluster;

import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Says which sites a volume can lose, from where its data and metadata are, and where its new files
 * go.
 *
 * @param stoppedParts for each site, the parts that are unavailable without it: data, metadata and
 *     the DIR
 * @param doubtfulSites the sites that are not known to stop any part, but may stop data
 */
public record SiteLossTolerance(
    SortedMap<String, List<String>> stoppedParts, List<String> doubtfulSites) {
  /** Judges a volume that has no data yet. */
  public static SiteLossTolerance ofEmpty(
      ClusterView view, ClusterPolicies policies, RegisteredVolume volume, Redundancy redundancy) {
    return of(
        view,
        policies,
        volume,
        redundancy,
        DataLocations.NONE,
        SiteOutage.all(view, policies, List.of(), CodedSetsReport.EMPTY));
  }

  /**
   * Judges a volume.
   *
   * @param redundancy that of its new files
   */
  static SiteLossTolerance of(
      ClusterView view,
      ClusterPolicies policies,
      RegisteredVolume volume,
      Redundancy redundancy,
      DataLocations data,
      List<SiteOutage> outages) {
    SortedMap<String, List<String>> stopped = new TreeMap<>();
    List<String> doubtful = new ArrayList<>();
    for (SiteOutage outage : outages) {
      List<String> parts = new ArrayList<>();
      if (outage.stopsData(volume.id(), data)
          || !keepsNewFiles(view, policies, volume, redundancy, outage)) {
        parts.add("data");
      }
      if (volume.partitionIds().stream()
          .anyMatch(id -> outage.stops(id, volume.partitions().get(id.number())))) {
        parts.add("metadata");
      }
      if (view.keepers()
          .map(outage::endsQuorum)
          .orElseGet(
              () ->
                  view.online(Role.DIR).stream()
                      .anyMatch(s -> outage.contains(s.record().node())))) {
        parts.add("DIR");
      }
      stopped.put(outage.site(), parts);
      if (parts.isEmpty() && outage.mayStopData(volume.id(), data)) {
        doubtful.add(outage.site());
      }
    }
    return new SiteLossTolerance(stopped, doubtful);
  }

  private static boolean keepsNewFiles(
      ClusterView view,
      ClusterPolicies policies,
      RegisteredVolume volume,
      Redundancy redundancy,
      SiteOutage outage) {
    VolumePolicyNames names = policies.volume(volume.id());
    SiteList sites = names.sites();
    List<NodeId> excluded = new ArrayList<>(policies.excludedOsds(view, volume.id()));
    excluded.addAll(new CacheOsds(view, policies, volume.id()).avoided(redundancy.number() == 1));
    long osds =
        view.services().stream()
            .filter(s -> !s.drains())
            .map(RegisteredNode::record)
            .filter(
                s -> s.has(Role.OSD) && outage.contains(s.node()) && !excluded.contains(s.node()))
            .count();
    if (redundancy.number() == 1) {
      return osds == 0 || !sites.isPrimary(outage.site());
    }
    boolean keepsShards =
        redundancy
            .code()
            .filter(
                code ->
                    (sites.isEmpty() ? osds : sites.share(outage.site(), code.shards()))
                        > code.parityShards())
            .isEmpty();
    return keepsShards
        && view.sets().stream()
            .filter(
                set ->
                    set.redundancy().equals(redundancy)
                        && policies.placementOfSet(set.number()).equals(names.placement()))
            .noneMatch(set -> outage.endsQuorum(set.keepers()));
  }

  /** Returns the sites without which the volume keeps working. */
  List<String> survived() {
    return stoppedParts.entrySet().stream()
        .filter(e -> e.getValue().isEmpty() && !doubtfulSites.contains(e.getKey()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the predicate of a sentence about the volume. */
  public String text() {
    String stops =
        stoppedParts.entrySet().stream()
            .filter(e -> !e.getValue().isEmpty())
            .map(e -> "%s (%s)".formatted(e.getKey(), String.join(", ", e.getValue())))
            .collect(Collectors.joining(" or "));
    List<String> limits = new ArrayList<>();
    if (!stops.isEmpty()) {
      limits.add("stops without site " + stops);
    }
    if (!doubtfulSites.isEmpty()) {
      limits.add(
          "may stop without site %s (not all data could be checked)"
              .formatted(String.join(" or ", doubtfulSites)));
    }
    if (limits.isEmpty()) {
      return "survives the loss of any one site";
    }
    return (survived().isEmpty()
            ? ""
            : "survives the loss of site " + String.join(" or ", survived()) + ", but ")
        + String.join(", and ", limits);
  }
}
