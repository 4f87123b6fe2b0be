package io.troupe.osd.set;

import io.troupe.actors.directory.OsdSet;
import io.troupe.sharding.group.Memberships;
import java.util.List;

/**
 * The sets of the catalog as groups. What was made while this process runs it cannot have
 * forgotten: it may begin that, though its store has lost something before.
 */
final class ListedSets {
  /** Sets that are made later have greater numbers; below 0 while no catalog was seen. */
  private int newestAtStart = -1;

  List<Memberships.Listed> of(List<OsdSet> sets) {
    if (newestAtStart < 0) {
      newestAtStart = sets.stream().mapToInt(OsdSet::number).max().orElse(0);
    }
    return sets.stream()
        .map(
            s ->
                new Memberships.Listed(
                    OsdSet.log(s.number()), s.keepers(), s.number() > newestAtStart, s.witnesses()))
        .toList();
  }
}
