package io.troupe.actors.policy;

import java.util.List;
import java.util.Optional;

/**
 * Chooses the copy from which a client reads. The master of a replica set asks for each read of 64
 * KiB or more that another member could serve; it serves smaller reads itself. If the policy
 * throws, is slow or gives an invalid answer, {@link LocalFirstReplicaSelection} chooses.
 */
@PolicyInterface(PolicyKind.REPLICA_SELECTION)
public interface ReplicaSelectionPolicy extends Policy {
  /**
   * A client's read.
   *
   * @param localReplica the copy on the client's host, or else one in a site that is nearer to the
   *     client than the master's; never the master's own
   * @param isShared whether other clients are reading from the master too
   * @param sequence increases with each read that the master asks about, for taking turns; not
   *     negative
   */
  record Read(int bytes, Optional<OsdInfo> localReplica, boolean isShared, long sequence) {}

  /**
   * Returns one of the replicas, within a few milliseconds.
   *
   * @param replicas two or more reachable OSDs that have the data. The first is the master;
   *     choosing another costs the client one more round trip
   * @param argument the text after the colon of {@code --replica-selection NAME:ARGUMENT}; may be
   *     empty
   */
  OsdInfo select(Read read, List<OsdInfo> replicas, String argument);
}
