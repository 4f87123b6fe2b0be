package io.troupe.node.cli.cluster;

import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.StripeHealth;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Warns of stored data that is less safe than its volume's settings suggest. Pure. */
record DataLocationWarnings(
    ClusterView view, ClusterPolicies policies, DataLocations data, CodedSetsReport coding) {
  /** Returns a volume's problems, one line each with cause and remedy. */
  List<String> of(RegisteredVolume volume) {
    return Stream.of(
            line(
                volume,
                sitesWithoutOlderData(volume),
                "volume %s has older files or snapshots that lack copies in site %s: run troupe replicas set -r on its root directory"),
            line(
                volume,
                data.setsOf(view, volume.id()).flatMap(set -> crowdedSites(volume, set)),
                "volume %s has coded data with too many shards in site %s to survive its loss: give the other sites enough OSDs with free space, and after a change of sites run troupe replicas set -r"),
            line(
                volume,
                neededCaches(volume),
                "volume %s has data that is unavailable without the cache on %s: set troupe.osd.cache-only there to on and let the OSD drain, or to off if it is meant to store data"))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<String> line(
      RegisteredVolume volume, Stream<String> places, String text) {
    String all = places.distinct().sorted().collect(Collectors.joining(" and "));
    return all.isEmpty() ? Optional.empty() : Optional.of(text.formatted(volume.name(), all));
  }

  /** Leaves out the sets of the present placement, whose members the DIR moves by itself. */
  private Stream<String> sitesWithoutOlderData(RegisteredVolume volume) {
    VolumePolicyNames names = policies.volume(volume.id());
    Stream<List<NodeId>> older =
        data.setsOf(view, volume.id())
            .filter(set -> !policies.placementOfSet(set.number()).equals(names.placement()))
            .map(ReplicaSet::replicas);
    return Stream.concat(older, data.osdsOf(volume.id()).map(osd -> List.of(osd)))
        .flatMap(
            osds ->
                names
                    .sites()
                    .vacancies(osds.stream().map(policies::siteOf).toList(), osds.size())
                    .stream());
  }

  private Stream<String> crowdedSites(RegisteredVolume volume, ReplicaSet set) {
    SiteList sites = policies.volume(volume.id()).sites();
    StripeHealth stripes = coding.stripes().get(set.number());
    if (stripes == null || sites.isEmpty()) {
      return Stream.empty();
    }
    ErasureCode code = set.redundancy().code().orElseThrow();
    return policies.siteNames().stream()
        .filter(
            site ->
                stripes.mostInSite(site) > code.parityShards()
                    && sites.share(site, code.shards()) <= code.parityShards());
  }

  private Stream<String> neededCaches(RegisteredVolume volume) {
    Set<NodeId> caches = new CacheOsds(view, policies, volume.id()).avoided(true);
    Stream<NodeId> members =
        data.setsOf(view, volume.id())
            .map(ReplicaSet::keepers)
            .filter(group -> group.spare(node -> !caches.contains(node)) < 0)
            .flatMap(group -> group.members().stream());
    return Stream.concat(members, data.osdsOf(volume.id()))
        .filter(caches::contains)
        .flatMap(osd -> view.service(osd).stream())
        .map(s -> s.record().address());
  }
}
