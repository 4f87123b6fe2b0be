package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of {@code troupe status} about sites and caches. It is empty in a cluster without them.
 *
 * @param rootRedundancies of the volumes whose root directory has answered
 */
record SiteReport(
    ClusterView view,
    ClusterPolicies policies,
    SiteDistances distances,
    List<PartitionStatus> partitions,
    Map<VolumeId, Redundancy> rootRedundancies,
    CodedSetsReport coding,
    DataLocations data,
    List<SiteOutage> outages) {
  /** Short, because status is needed most while volumes are unavailable. */
  private static final Duration ROOT_TIMEOUT = Duration.ofSeconds(1);

  private static final int MAX_ASKED_VOLUMES = 128;

  static SiteReport fetch(
      CliConnection troupe,
      ClusterView view,
      ClusterPolicies policies,
      List<PartitionStatus> partitions,
      CodedSetsReport coding,
      DataLocations data)
      throws InterruptedException {
    List<SiteOutage> outages = SiteOutage.all(view, policies, partitions, coding);
    if (policies.siteNames().size() < 2) {
      return new SiteReport(
          view, policies, SiteDistances.NONE, partitions, Map.of(), coding, data, outages);
    }
    SiteDistances distances = troupe.await(troupe.admin().sites()).distances();
    Duration timeout = new NetworkDistance(distances.longest()).extend(ROOT_TIMEOUT, 2);
    Map<VolumeId, Redundancy> roots = new ConcurrentHashMap<>();
    CompletableFuture<?>[] asked =
        active(view)
            .limit(MAX_ASKED_VOLUMES)
            .map(
                v ->
                    troupe
                        .admin()
                        .rootRedundancy(v.toPublic())
                        .thenAccept(root -> roots.put(v.id(), root))
                        .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    var unused =
        troupe.await(
            CompletableFuture.allOf(asked)
                .handle((all, failure) -> true)
                .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS));
    return new SiteReport(
        view, policies, distances, partitions, Map.copyOf(roots), coding, data, outages);
  }

  /** Asks the stores only in a cluster where the location of data can be wrong. */
  static DataLocations fetchLocations(
      CliConnection troupe, ClusterView view, ClusterPolicies policies)
      throws InterruptedException {
    boolean hasCaches =
        policies.nodes().stream().anyMatch(n -> NodeLabels.mayBeCacheOnly(n.labels()));
    return hasCaches || !policies.siteNames().isEmpty()
        ? DataLocations.fetch(troupe, view)
        : DataLocations.NONE;
  }

  private static Stream<RegisteredVolume> active(ClusterView view) {
    return view.volumes().stream().filter(v -> v.state() == VolumeRecord.State.ACTIVE);
  }

  /** Returns a line for each site, and with several sites one for each volume. */
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (String site : policies.siteNames()) {
      String roundTrips =
          roundTripMillis(site).entrySet().stream()
              .map(e -> String.format(Locale.ROOT, "%s %.1f ms", e.getKey(), e.getValue()))
              .collect(Collectors.joining(", "));
      lines.add(
          "site %s: %d of %s online%s"
              .formatted(
                  site,
                  online(site),
                  Pluralizer.count(nodes(site).size(), "node"),
                  roundTrips.isEmpty() ? "" : "; round trip to " + roundTrips));
    }
    if (policies.siteNames().size() > 1) {
      active(view)
          .forEach(
              v ->
                  lines.add(
                      "volume %s%s %s"
                          .formatted(
                              v.name(),
                              sitesOf(v).isEmpty() ? "" : " (sites " + sitesOf(v) + ")",
                              tolerance(v).text())));
    }
    return lines;
  }

  List<Map<String, Object>> sitesJson() {
    return policies.siteNames().stream()
        .map(
            site ->
                Map.<String, Object>of(
                    "name",
                    site,
                    "nodes",
                    nodes(site).size(),
                    "online",
                    online(site),
                    "roundTripMillis",
                    roundTripMillis(site)))
        .toList();
  }

  Map<String, Object> json(RegisteredNode node) {
    Map<String, Object> all = new LinkedHashMap<>(JsonOutput.service(node));
    all.put("site", policies.siteOf(node.record().node()));
    return all;
  }

  Map<String, Object> json(RegisteredVolume volume) {
    Map<String, Object> all = new LinkedHashMap<>(JsonOutput.volume(volume));
    all.put("sites", sitesOf(volume).names());
    all.put("survivesLossOfSites", tolerance(volume).survived());
    return all;
  }

  /** Returns the problems, one line each with cause and remedy. */
  List<String> warnings() {
    List<String> lines = new ArrayList<>();
    policies.siteNames().stream()
        .filter(site -> online(site) == 0)
        .forEach(
            site ->
                lines.add(
                    "site %s is offline: check the link to it; volumes that name it get its copies back when it returns, or elsewhere once you decommission its nodes"
                        .formatted(site)));
    List<RegisteredNode> unsited =
        nodes("").stream()
            .filter(s -> s.record().has(Role.OSD) || s.record().has(Role.MRC))
            .toList();
    if (!unsited.isEmpty() && !policies.siteNames().isEmpty()) {
      lines.add(
          "troupe.node.site is not set on %s, such as %s, so volumes with sites do not use them: set it and restart"
              .formatted(
                  Pluralizer.count(unsited.size(), "node"), unsited.getFirst().record().address()));
    }
    active(view).filter(v -> !sitesOf(v).isEmpty()).forEach(v -> warnAbout(v, lines));
    active(view)
        .map(new DataLocationWarnings(view, policies, data, coding)::of)
        .forEach(lines::addAll);
    return lines;
  }

  private void warnAbout(RegisteredVolume volume, List<String> lines) {
    SiteList sites = sitesOf(volume);
    String placement = policies.volume(volume.id()).placement();
    List<ReplicaSet> sets =
        view.sets().stream()
            .filter(set -> policies.placementOfSet(set.number()).equals(placement))
            .toList();
    String lackData = vacancies(sites, sets.stream().map(ReplicaSet::replicas));
    if (!lackData.isEmpty()) {
      lines.add(
          "volume %s lacks copies of data in site %s: they move there once it has enough OSDs with free space"
              .formatted(volume.name(), lackData));
    }
    String lackMetadata =
        vacancies(sites, volume.partitions().stream().map(PartitionRecord::wanted));
    if (!lackMetadata.isEmpty()) {
      lines.add(
          "volume %s lacks copies of metadata in site %s: run troupe chvol %s --sites %s"
              .formatted(volume.name(), lackMetadata, volume.name(), sites));
    }
    Set<PartitionId> groups =
        Stream.concat(
                volume.partitionIds().stream(),
                sets.stream().map(set -> ReplicaSet.log(set.number())))
            .collect(Collectors.toSet());
    long away =
        partitions.stream()
            .filter(
                p ->
                    groups.contains(p.partition()) && !sites.isPrimary(policies.siteOf(p.master())))
            .count();
    if (away > 0) {
      lines.add(
          "volume %s has %s outside site %s, which slows its clients there: masters return once a member in that site is up to date"
              .formatted(
                  volume.name(), Pluralizer.count(away, "master"), sites.names().getFirst()));
    }
  }

  /** Names the sites in which any of the groups lacks a member. */
  private String vacancies(SiteList sites, Stream<List<NodeId>> groups) {
    return groups
        .flatMap(
            members ->
                sites
                    .vacancies(members.stream().map(policies::siteOf).toList(), members.size())
                    .stream())
        .distinct()
        .sorted()
        .collect(Collectors.joining(" and "));
  }

  private SiteList sitesOf(RegisteredVolume volume) {
    return policies.volume(volume.id()).sites();
  }

  private SiteLossTolerance tolerance(RegisteredVolume volume) {
    return SiteLossTolerance.of(
        view,
        policies,
        volume,
        rootRedundancies.getOrDefault(
            volume.id(),
            new Redundancy(
                policies.volume(volume.id()).defaultRedundancy(volume.policy().replicas()))),
        data,
        outages);
  }

  private List<RegisteredNode> nodes(String site) {
    return view.services().stream()
        .filter(s -> !s.record().isGivenUp() && policies.siteOf(s.record().node()).equals(site))
        .toList();
  }

  private long online(String site) {
    return nodes(site).stream().filter(RegisteredNode::online).count();
  }

  private Map<String, Double> roundTripMillis(String site) {
    Map<String, Double> millis = new TreeMap<>();
    for (String other : policies.siteNames()) {
      Duration roundTrip = distances.roundTrip(site, other);
      if (!roundTrip.isZero()) {
        millis.put(other, roundTrip.toNanos() / 1e6);
      }
    }
    return millis;
  }
}
