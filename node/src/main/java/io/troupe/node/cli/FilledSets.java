package io.troupe.node.cli;

import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Tracks in which replica sets a node has completed backfill, from the reports that their masters
 * send each second. One report of completion suffices, because a slightly slower replica lags
 * whenever clients sync.
 */
final class FilledSets {
  /**
   * The number of initial polls to ignore. A master checks members that were offline every 5 s, and
   * may report a node's old state until then.
   */
  static final int UNCERTAIN = 8;

  private final Set<Integer> filled = new HashSet<>();
  private int looks;

  /**
   * Records one poll. Call it once per second.
   *
   * @param kept the sets of which the node has, or is assigned, a replica
   * @param whole the sets in which its replica is complete now, excluding sets without a master
   * @return the number of sets that still need backfill, or empty while that is unknown
   */
  OptionalLong lacking(Set<Integer> kept, Set<Integer> whole) {
    boolean counts = ++looks > UNCERTAIN;
    filled.retainAll(kept); // a reassigned set needs another backfill
    if (counts) {
      filled.addAll(whole);
    }
    long lacking = kept.stream().filter(set -> !filled.contains(set)).count();
    return counts || lacking == 0 ? OptionalLong.of(lacking) : OptionalLong.empty();
  }
}
