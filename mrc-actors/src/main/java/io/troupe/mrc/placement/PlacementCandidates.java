package io.troupe.mrc.placement;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.OsdId;
import io.troupe.mrc.placement.PlacementPolicy.Candidate;
import java.util.ArrayList;
import java.util.List;

/** Selects the OSDs and replica sets in a DIR view that can receive data. Pure. */
public final class PlacementCandidates {
  private PlacementCandidates() {}

  /**
   * Returns single OSDs for one replica, and otherwise the replica sets with that {@link
   * Redundancy#number}.
   */
  public static List<Candidate> of(DirectoryView view, int replicas) {
    return replicas == 1
        ? view.online(Role.OSD).stream()
            .filter(s -> !s.drains())
            .map(
                s ->
                    new Candidate(
                        OsdId.of(s.record().node()),
                        s.record().freeBytes(),
                        s.record().loadMibPerSecond()))
            .toList()
        : sets(view, replicas);
  }

  /** Whether data on this OSD or set has the given {@link Redundancy#number} and may stay there. */
  public static boolean satisfies(DirectoryView view, OsdId osd, int replicas) {
    return osd.isSet()
        ? view.set(osd.set()).filter(s -> s.redundancy().number() == replicas).isPresent()
        : replicas == 1 && view.service(osd.node()).filter(ServiceStatus::drains).isEmpty();
  }

  /**
   * Returns the initialized sets of this redundancy with a majority online. A set's free space is
   * the minimum of its online members, excluding witnesses.
   */
  private static List<Candidate> sets(DirectoryView view, int replicas) {
    List<Candidate> candidates = new ArrayList<>();
    for (OsdSet set : view.sets()) {
      List<ServiceStatus> online =
          set.keepers().members().stream()
              .flatMap(n -> view.service(n).stream())
              .filter(ServiceStatus::online)
              .toList();
      if (!set.begins()
          && set.redundancy().number() == replicas
          && 2 * online.size() > set.keepers().members().size()) {
        List<ServiceStatus> storing =
            online.stream().filter(s -> !set.witnesses().contains(s.record().node())).toList();
        long free = storing.stream().mapToLong(s -> s.record().freeBytes()).min().orElse(0);
        int load = storing.stream().mapToInt(s -> s.record().loadMibPerSecond()).max().orElse(0);
        candidates.add(new Candidate(set.osd(), free, load));
      }
    }
    return candidates;
  }
}
