package io.troupe.node.cli.cluster;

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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Says which sites a volume can lose, from where its members are.
 *
 * @param stoppedParts for each site, the parts that are unavailable without it: data, metadata and
 *     the DIR
 */
public record SiteLossTolerance(SortedMap<String, List<String>> stoppedParts) {
  /**
   * Judges a volume.
   *
   * @param redundancy that of its new files
   */
  public static SiteLossTolerance of(
      ClusterView view, ClusterPolicies policies, RegisteredVolume volume, Redundancy redundancy) {
    SortedMap<String, List<String>> stopped = new TreeMap<>();
    for (String site : policies.siteNames()) {
      Predicate<NodeId> remains = node -> !policies.siteOf(node).equals(site);
      List<String> parts = new ArrayList<>();
      if (!keepsData(view, policies, volume, redundancy, site)) {
        parts.add("data");
      }
      if (volume.partitions().stream().anyMatch(p -> p.spare(remains) < 0)) {
        parts.add("metadata");
      }
      if (!view.keepers()
          .map(dir -> dir.spare(remains) >= 0)
          .orElseGet(
              () ->
                  view.online(Role.DIR).stream().allMatch(s -> remains.test(s.record().node())))) {
        parts.add("DIR");
      }
      stopped.put(site, parts);
    }
    return new SiteLossTolerance(stopped);
  }

  private static boolean keepsData(
      ClusterView view,
      ClusterPolicies policies,
      RegisteredVolume volume,
      Redundancy redundancy,
      String site) {
    VolumePolicyNames names = policies.volume(volume.id());
    SiteList sites = names.sites();
    List<NodeId> excluded = policies.excludedOsds(view, volume.id());
    long osds =
        view.services().stream()
            .map(RegisteredNode::record)
            .filter(
                s ->
                    s.has(Role.OSD)
                        && policies.siteOf(s.node()).equals(site)
                        && !excluded.contains(s.node()))
            .count();
    if (redundancy.number() == 1) {
      return osds == 0 || !sites.isPrimary(site);
    }
    boolean keepsShards =
        redundancy
            .code()
            .filter(
                code ->
                    (sites.isEmpty() ? osds : sites.share(site, code.shards()))
                        > code.parityShards())
            .isEmpty();
    return keepsShards
        && view.sets().stream()
            .filter(
                set ->
                    set.redundancy().equals(redundancy)
                        && policies.placementOfSet(set.number()).equals(names.placement()))
            .allMatch(set -> set.keepers().spare(node -> !policies.siteOf(node).equals(site)) >= 0);
  }

  /** Returns the sites without which the volume keeps working. */
  List<String> survived() {
    return stoppedParts.entrySet().stream()
        .filter(e -> e.getValue().isEmpty())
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
    if (stops.isEmpty()) {
      return "survives the loss of any one site";
    }
    return (survived().isEmpty()
            ? ""
            : "survives the loss of site " + String.join(" or ", survived()) + ", but ")
        + "stops without site "
        + stops;
  }
}
