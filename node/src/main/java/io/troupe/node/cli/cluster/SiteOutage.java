package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.StripeHealth;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** What would be unavailable if one site failed now, in addition to the offline nodes. Pure. */
final class SiteOutage {
  private final String site;
  private final Set<NodeId> inSite = new HashSet<>();
  private final Set<NodeId> remaining = new HashSet<>();

  /** The groups whose members in other sites are all still catching up. */
  private final Set<PartitionId> completeOnlyInSite = new HashSet<>();

  private final Set<OsdId> stoppedStores = new HashSet<>();

  /** Coded sets whose stripes are unknown, or lack shards in unknown places. */
  private final Set<OsdId> doubtfulStores = new HashSet<>();

  SiteOutage(
      String site,
      ClusterView view,
      ClusterPolicies policies,
      List<PartitionStatus> groups,
      CodedSetsReport coding) {
    this.site = site;
    for (RegisteredNode service : view.services()) {
      NodeId node = service.record().node();
      if (policies.siteOf(node).equals(site)) {
        inSite.add(node);
        stoppedStores.add(OsdId.of(node));
      } else if (service.online()) {
        remaining.add(node);
      }
    }
    for (PartitionStatus group : groups) {
      List<NodeId> complete =
          group.members().stream()
              .filter(MemberStatus::isCompleteReplica)
              .map(MemberStatus::node)
              .toList();
      if (!complete.isEmpty() && inSite.containsAll(complete)) {
        completeOnlyInSite.add(group.partition());
      }
    }
    for (ReplicaSet set : view.sets()) {
      // A set that is down for another reason must not put every volume and site in doubt.
      if (set.keepers().members().stream().anyMatch(inSite::contains)
          && stops(ReplicaSet.log(set.number()), set.keepers())) {
        stoppedStores.add(set.osd());
      }
      set.redundancy().code().ifPresent(code -> judgeStripes(set, code, coding));
    }
  }

  private void judgeStripes(ReplicaSet set, ErasureCode code, CodedSetsReport coding) {
    StripeHealth stripes = coding.stripes().get(set.number());
    CodingStatus status = coding.answered().get(set.number());
    if (stripes != null && stripes.mostInSite(site) > code.parityShards()) {
      stoppedStores.add(set.osd());
    } else if (stripes == null
        || status == null
        || stripes.mostInSite(site) > status.spareShards()) {
      doubtfulStores.add(set.osd());
    }
  }

  String site() {
    return site;
  }

  boolean contains(NodeId node) {
    return inSite.contains(node);
  }

  boolean endsQuorum(PartitionRecord group) {
    return group.spare(remaining::contains) < 0;
  }

  boolean stops(PartitionId id, PartitionRecord group) {
    return endsQuorum(group) || completeOnlyInSite.contains(id);
  }

  /** Whether a store that holds data of the volume stops. */
  boolean stopsData(VolumeId volume, DataLocations data) {
    return stoppedStores.stream().anyMatch(store -> data.holds(store, volume));
  }

  /** Whether a store that may hold data of the volume may stop. */
  boolean mayStopData(VolumeId volume, DataLocations data) {
    return Stream.concat(stoppedStores.stream(), doubtfulStores.stream())
        .anyMatch(store -> data.holds(store, volume) || data.unknown().contains(store));
  }

  /** Returns the outage of each site, sorted by name. */
  static List<SiteOutage> all(
      ClusterView view,
      ClusterPolicies policies,
      List<PartitionStatus> groups,
      CodedSetsReport coding) {
    return policies.siteNames().stream()
        .map(site -> new SiteOutage(site, view, policies, groups, coding))
        .toList();
  }
}
