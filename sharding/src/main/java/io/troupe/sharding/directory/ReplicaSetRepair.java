package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Plans replacements for lost members, and for joining members that are full or draining and so
 * cannot finish their backfill. A set without a quorum cannot change and delays no other. Pure.
 */
final class ReplicaSetRepair {
  private final SetPlacementRules rules;
  private final OsdLoadTable loads;
  private final List<NodeRegistration> online;
  private final Set<NodeId> present;
  private final Set<NodeId> targets;
  private final Predicate<NodeId> needsReplacement;

  /**
   * Creates a planner, which enters its plans in the table.
   *
   * @param targets the online OSDs that may receive data
   * @param needsReplacement whether an OSD is decommissioned or has been offline too long
   */
  ReplicaSetRepair(
      SetPlacementRules rules,
      OsdLoadTable loads,
      List<NodeRegistration> online,
      List<NodeRegistration> targets,
      Predicate<NodeId> needsReplacement) {
    this.rules = rules;
    this.loads = loads;
    this.online = online;
    this.present = ReplicaSetPlacement.nodes(online);
    this.targets = ReplicaSetPlacement.nodes(targets);
    this.needsReplacement = needsReplacement;
  }

  /**
   * Replaces one member in each set that needs it. The most degraded sets come first, and among
   * them the largest, which are the hardest to fit.
   *
   * @param maxBackfills how many an OSD may receive, and how many it may send
   * @param isLastResort selects the targets to use only if no other has space
   */
  List<ReplicaSet> plan(
      Collection<ReplicaSet> sets, int maxBackfills, Predicate<NodeId> isLastResort) {
    List<ReplicaSet> degraded =
        sets.stream()
            .filter(
                s ->
                    memberToReplace(s, isLastResort).isPresent()
                        && s.keepers().spare(present::contains) >= 0)
            .sorted(
                Comparator.comparingLong((ReplicaSet s) -> s.keepers().spare(present::contains))
                    .thenComparingInt(s -> s.keepers().members().size())
                    .thenComparingLong(s -> -loads.bytes(s)))
            .toList();
    List<ReplicaSet> changed = new ArrayList<>();
    // A disk that is the target of one repair and the source of another halves the speed of both.
    degraded.forEach(set -> loads.source(set).ifPresent(osd -> osd.unplannedRepairs++));
    for (ReplicaSet set : degraded) {
      loads.source(set).ifPresent(osd -> osd.unplannedRepairs--);
      // A set that is changing must not wait for its own backfill.
      int limit = loads.isBackfilling(set) ? Integer.MAX_VALUE : maxBackfills;
      if (loads.source(set).filter(osd -> osd.outgoingBackfills >= limit).isPresent()) {
        continue;
      }
      NodeId lost = memberToReplace(set, isLastResort).orElseThrow();
      Optional<OsdLoad> successor =
          successor(set, lost, isLastResort.negate())
              .or(
                  () ->
                      (targets.contains(lost) && isLastResort.test(lost))
                          ? Optional.empty()
                          : successor(set, lost, isLastResort))
              .or(() -> needsReplacement.test(lost) ? departing(set) : Optional.empty());
      if (successor.isPresent() && successor.get().incomingBackfills < limit) {
        List<NodeId> wanted = new ArrayList<>(set.replicas());
        wanted.remove(lost);
        wanted.add(successor.get().node());
        changed.add(set.wanting(wanted, set.witness()));
        loads.replace(set, changed.getLast());
      }
    }
    return changed;
  }

  /** Returns a replica that was moving away, and may stay in place of a lost one. */
  private Optional<OsdLoad> departing(ReplicaSet set) {
    return loads.holders(set).stream()
        .filter(osd -> targets.contains(osd.node()) && !set.replicas().contains(osd.node()))
        .filter(rules.permitted(set, needsReplacement))
        .findFirst();
  }

  private Optional<NodeId> memberToReplace(ReplicaSet set, Predicate<NodeId> isLastResort) {
    for (NodeId replica : set.replicas()) {
      if (needsReplacement.test(replica) && !rules.sites(set).isCutOff(replica, online)) {
        return Optional.of(replica);
      }
    }
    return set.keepers().isSettled()
        ? Optional.empty()
        : loads.of(set.replicas()).stream()
            .filter(
                osd ->
                    present.contains(osd.node()) && !set.keepers().members().contains(osd.node()))
            .filter(
                osd ->
                    OsdLoad.isFull(osd.record)
                        || !targets.contains(osd.node())
                        || isLastResort.test(osd.node()))
            .map(OsdLoad::node)
            .findFirst();
  }

  /** Redundancy goes before writers, so a repair takes the last free bytes if it has to. */
  private Optional<OsdLoad> successor(ReplicaSet set, NodeId lost, Predicate<NodeId> isSelected) {
    OsdLoadTable.Vacancy vacancy = loads.vacancy(rules.sites(set), set, lost);
    Predicate<OsdLoad> mayJoin =
        rules
            .successors(set, needsReplacement.or(lost::equals))
            .and(osd -> targets.contains(osd.node()) && isSelected.test(osd.node()));
    for (Predicate<OsdLoad> hasSpace : spaceConditions(set, lost)) {
      Optional<OsdLoad> found = loads.best(vacancy, hasSpace.and(mayJoin));
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /** Returns the conditions to try, the strictest first. */
  private List<Predicate<OsdLoad>> spaceConditions(ReplicaSet set, NodeId lost) {
    long bytes = loads.bytes(set);
    if (bytes == 0) {
      long estimate = estimatedBytes(set);
      return List.of(osd -> osd.record.hasRoom() || osd.fitsWithMargin(estimate));
    }
    List<Predicate<OsdLoad>> all =
        List.of(
            osd -> osd.fitsWithMargin(bytes),
            osd -> osd.fits(bytes),
            osd -> osd.fitsInReserve(bytes));
    // A nearly full OSD may yet finish its backfill, so it yields only to one with more space.
    return targets.contains(lost)
        ? all.subList(0, loads.records(List.of(lost)).getFirst().freeBytes() > 0 ? 1 : 2)
        : all;
  }

  /** Estimates an unknown size from the members' average usage per set. */
  private long estimatedBytes(ReplicaSet set) {
    return loads.holders(set).stream()
        .mapToLong(
            osd ->
                (osd.record.capacityBytes() - osd.record.freeBytes())
                    / Math.max(1, osd.sets.size()))
        .min()
        .orElse(0);
  }
}
