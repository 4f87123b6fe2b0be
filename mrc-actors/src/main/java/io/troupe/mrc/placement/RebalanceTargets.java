package io.troupe.mrc.placement;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.mrc.placement.PlacementCandidates.Candidate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Selects the stores to which balancing may move a file. Unlike a new file, it can wait, so there
 * is no last resort. Pure.
 */
public final class RebalanceTargets {
  private RebalanceTargets() {}

  /** Returns the OSD that the source has chosen, if the volume's policy allows it. */
  public static List<Candidate> osd(PlacementCandidates candidates, OsdId chosen) {
    return candidates.list(1).stream().filter(c -> c.osd().equals(chosen)).toList();
  }

  /**
   * Returns the healthy sets that protect data as well as the source, and that the file would
   * neither make oversized nor leave short of space. A file above the bound makes any set large, so
   * it moves only to be apart from much other data.
   *
   * @param candidates those of the source's placement policy
   */
  public static List<Candidate> sets(
      PlacementCandidates candidates, ReplicaSet source, long bytes) {
    ClusterView view = candidates.view();
    ReplicaSetBound bound = new ReplicaSetBound(view);
    HostRule hosts =
        HostRule.of(
            view,
            candidates.weights()::allows,
            PlacementScope.sitesOf(candidates.policies(), candidates.placement()));
    Set<NodeId> usable =
        DiskBalance.usableDisks(view).stream()
            .map(DiskBalance.Disk::osd)
            .filter(osd -> candidates.weights().allows(osd) && !view.isInMaintenance(osd))
            .collect(Collectors.toSet());
    boolean splitsSource = Math.min(bytes, source.recordedBytes() - bytes) > bound.bytes(source);
    Map<OsdId, Long> bounds =
        view.sets().stream()
            .filter(set -> set.number() != source.number() && set.keepers().isSettled())
            .filter(set -> !bound.isFull(set) && (splitsSource || bytes <= bound.bytes(set)))
            .filter(
                set -> usable.containsAll(set.replicas()) && hosts.overloadedHosts(set).isEmpty())
            .filter(set -> sites(candidates, set).containsAll(sites(candidates, source)))
            .collect(Collectors.toMap(ReplicaSet::osd, set -> Math.max(bytes, bound.bytes(set))));
    return candidates.list(source.redundancy().number()).stream()
        .filter(c -> c.freeBytes() - bytes > bounds.getOrDefault(c.osd(), Long.MAX_VALUE))
        .toList();
  }

  /**
   * Returns the sets that may take a range of a file, with the space that the split may use. The
   * source frees nothing until the end, so half is left to writers unless the source is losing a
   * member.
   */
  public static List<Candidate> setsForSplit(PlacementCandidates candidates, ReplicaSet source) {
    boolean isComplete =
        source.keepers().members().stream()
            .allMatch(
                osd ->
                    candidates
                        .view()
                        .service(osd)
                        .filter(s -> s.online() && !s.drains())
                        .isPresent());
    double share = isComplete ? 0.5 : 0.9;
    return sets(candidates, source, 0).stream()
        .map(c -> new Candidate(c.osd(), (long) (c.freeBytes() * share), c.weight()))
        .toList();
  }

  /** Returns those of the policy's sites in which a set has a replica. */
  private static Set<String> sites(PlacementCandidates candidates, ReplicaSet set) {
    List<String> named = SiteList.inPlacement(candidates.placement()).names();
    return named.isEmpty()
        ? Set.of()
        : set.replicas().stream()
            .map(candidates.policies()::siteOf)
            .filter(named::contains)
            .collect(Collectors.toSet());
  }
}
