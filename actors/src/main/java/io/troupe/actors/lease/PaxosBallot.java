package io.troupe.actors.lease;

import io.troupe.actors.id.NodeId;
import java.util.UUID;

/**
 * A Paxos ballot, which identifies and orders the rounds of a cell. Ballots are unique: the number
 * increases while a node runs, and each restart has a new incarnation.
 *
 * @param number the proposer's clock in microseconds, or more if it has seen a higher ballot
 * @param incarnation chosen at random when the node started
 */
public record PaxosBallot(long number, NodeId node, long incarnation)
    implements Comparable<PaxosBallot> {
  /** Lower than every other ballot. */
  public static final PaxosBallot NONE =
      new PaxosBallot(Long.MIN_VALUE, new NodeId(new UUID(0, 0)), 0);

  @Override
  public int compareTo(PaxosBallot o) {
    int c = Long.compare(number, o.number);
    if (c == 0) {
      c = node.uuid().compareTo(o.node.uuid());
    }
    return c == 0 ? Long.compare(incarnation, o.incarnation) : c;
  }

  public boolean isBelow(PaxosBallot o) {
    return compareTo(o) < 0;
  }
}
