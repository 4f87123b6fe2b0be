package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.Added;

/**
 * How far one of those is who keep a partition, or the directory.
 *
 * @param votes whether it counts for a majority; it does not while it is being filled
 * @param percent of what there is, 0..100; 100: all but what is on its way
 * @param secondsLeft until it has everything, as fast as it was so far; 0 where that is not known
 * @param isWitness whether it stores only the log and index of a replica set
 */
public record MemberStatus(
    NodeId node, boolean votes, int percent, @Added long secondsLeft, @Added boolean isWitness) {
  /** A member that is not a witness. */
  public MemberStatus(NodeId node, boolean votes, int percent, long secondsLeft) {
    this(node, votes, percent, secondsLeft, false);
  }

  /** One of which nobody knows how fast it is. */
  public MemberStatus(NodeId node, boolean votes, int percent) {
    this(node, votes, percent, 0);
  }

  /** Whether it has all data, and can therefore become master. */
  public boolean isCompleteReplica() {
    return isWhole() && !isWitness;
  }

  /** Whether it votes and has everything that its role requires. */
  public boolean isWhole() {
    return votes && percent == 100;
  }

  public MemberStatus secondsLeft(long seconds) {
    return new MemberStatus(node, votes, percent, seconds, isWitness);
  }
}
