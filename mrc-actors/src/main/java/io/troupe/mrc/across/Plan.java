package io.troupe.mrc.across;

import io.troupe.actors.across.Share;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.Sighting;
import io.troupe.mrc.namespace.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Who does what for a task.
 *
 * @param promised shares that have to be promised first
 * @param last the coordinator's own, done together with the decision
 * @param ways that must not lead through a directory that moves
 * @param inode that the answer tells of; 0 for none, {@link Share#MADE} for the one that is made
 * @param finding the answer where nothing is to be done. It was put together from several looks:
 *     the shares, which lead to what is there, say when all of it is so at one moment
 */
record Plan(
    List<Share> promised,
    List<Share> last,
    List<Way> ways,
    long inode,
    Optional<Result<Outcome.Value>> finding) {

  /** From a directory up to the root. */
  record Way(long from, long without) {}

  Plan {
    promised = List.copyOf(promised);
    last = List.copyOf(last);
    ways = List.copyOf(ways);
  }

  static Plan of(Share promised, Share last, long inode) {
    return new Plan(List.of(promised), List.of(last), List.of(), inode, Optional.empty());
  }

  /** Whether what it does depends on where names lead, which may change until they are held. */
  boolean followsNames() {
    return Stream.concat(promised.stream(), last.stream())
        .anyMatch(s -> s instanceof Share.Entry e && e.from() != 0);
  }

  /** Whether it expects of these names what was seen. */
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

  /** The same, with everything promised first, also by the coordinator. */
  Plan allPromised() {
    return new Plan(
        Stream.concat(last.stream(), promised.stream()).toList(), List.of(), ways, inode, finding);
  }

  /**
   * Whether all that others can see is there once it is decided: what was made was there before.
   */
  boolean isSeenAtOnce() {
    return promised.stream().allMatch(s -> s instanceof Share.Make);
  }
}
