package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The replication progress of one member of a partition, a replica set or the DIR.
 *
 * @param votes whether it counts towards a quorum; false during backfill
 * @param percent the share of the data that it has, 0..100; 100 ignores data in flight
 * @param secondsLeft estimated time to catch up at the rate so far; 0 if unknown
 * @param isWitness whether it stores only the log and index of a replica set
 */
public record MemberStatus(
    NodeId node,
    boolean votes,
    int percent,
    @AddedInLaterRelease long secondsLeft,
    @AddedInLaterRelease boolean isWitness) {
  /** A member that is not a witness. */
  public MemberStatus(NodeId node, boolean votes, int percent, long secondsLeft) {
    this(node, votes, percent, secondsLeft, false);
  }

  /** Creates a status without a time estimate. */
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
