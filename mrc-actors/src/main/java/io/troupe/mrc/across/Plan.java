package io.troupe.mrc.across;

import io.troupe.actors.across.Share;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.Sighting;
import io.troupe.mrc.namespace.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The operations that each partition performs in a transaction.
 *
 * @param promised operations that must be prepared first
 * @param last the coordinator's operations, applied in the decision's commit
 * @param ways paths that must not pass through a moved directory
 * @param inode the inode in the reply; 0 for none, {@link Share#MADE} for the new one
 * @param finding the reply if nothing changes. It is based on several reads, so the operations are
 *     no-ops that verify that all those reads hold at one instant
 */
record Plan(
    List<Share> promised,
    List<Share> last,
    List<Way> ways,
    long inode,
    Optional<Result<Outcome.Value>> finding) {

  /** Requires that the path from a directory to the root avoids the moved directory. */
  record Way(long from, long without) {}

  Plan {
    promised = List.copyOf(promised);
    last = List.copyOf(last);
    ways = List.copyOf(ways);
  }

  static Plan of(Share promised, Share last, long inode) {
    return new Plan(List.of(promised), List.of(last), List.of(), inode, Optional.empty());
  }

  /** Whether the plan depends on the targets of entries, which may change until they are locked. */
  boolean followsNames() {
    return Stream.concat(promised.stream(), last.stream())
        .anyMatch(s -> s instanceof Share.Entry e && e.from() != 0);
  }

  /** Whether the plan expects the same entry targets as these preconditions. */
  boolean fits(List<Sighting> sightings) {
    return Stream.concat(promised.stream(), last.stream())
        .noneMatch(
            share ->
                share instanceof Share.Entry e
                    && sightings.stream()
                        .anyMatch(
                            s ->
                                s.directory() == e.directory()
                                    && s.name().equals(e.name())
                                    && s.inode() != e.from()));
  }

  /** Returns a plan in which the coordinator also prepares its operations. */
  Plan allPromised() {
    return new Plan(
        Stream.concat(last.stream(), promised.stream()).toList(), List.of(), ways, inode, finding);
  }

  /**
   * Whether the decision makes the whole change visible: a new directory exists from its prepare.
   */
  boolean isSeenAtOnce() {
    return promised.stream().allMatch(s -> s instanceof Share.Make);
  }
}
