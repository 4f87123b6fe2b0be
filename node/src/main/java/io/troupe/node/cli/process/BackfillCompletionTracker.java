package io.troupe.node.cli.process;

import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Tracks in which replica sets a node has completed backfill, from the reports that their masters
 * send each second. One report of completion suffices, because a slightly slower replica lags
 * whenever clients sync.
 */
final class BackfillCompletionTracker {
  /**
   * The number of initial polls to ignore. A master checks members that were offline every 5 s, and
   * may report a node's old state until then.
   */
  static final int IGNORED_POLLS = 8;

  private final Set<Integer> completed = new HashSet<>();
  private int polls;

  /**
   * Records one poll. Call it once per second.
   *
   * @param assigned the sets of which the node has, or is assigned, a replica
   * @param complete the sets in which its replica is complete now, excluding sets without a master
   * @return the number of sets that still need backfill, or empty while that is unknown
   */
  OptionalLong incompleteSets(Set<Integer> assigned, Set<Integer> complete) {
    boolean counts = ++polls > IGNORED_POLLS;
    completed.retainAll(assigned); // a reassigned set needs another backfill
    if (counts) {
      completed.addAll(complete);
    }
    long incompleteSets = assigned.stream().filter(set -> !completed.contains(set)).count();
    return counts || incompleteSets == 0 ? OptionalLong.of(incompleteSets) : OptionalLong.empty();
  }
}
