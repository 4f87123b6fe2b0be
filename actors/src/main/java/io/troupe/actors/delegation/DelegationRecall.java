package io.troupe.actors.delegation;

import java.util.List;

/**
 * Revokes delegations. The holder acknowledges in two stages, see {@link
 * io.troupe.actors.volume.VolumeCommand.RenewTerm}. The recall is <i>acknowledged</i> when the
 * holder has stopped serving from the delegations and the MRC has its deferred changes and writes.
 * It is <i>done</i> when the kernel's caches are invalidated too. Reads wait for the first stage,
 * changes for the second.
 *
 * @param subjects the keys of the revoked delegations
 * @param alone inodes whose delegations are no longer exclusive
 */
public record DelegationRecall(long number, Cause cause, List<Long> subjects, List<Long> alone) {
  /** The reason for a recall. */
  public enum Cause {
    /** The delegated names or inodes have changed. */
    CHANGED,
    /** Another client wants to read the files. */
    WANTED,
    /** The holder has too many delegations, and these are the least recently used. */
    ROOM,
    /**
     * The Volume has restarted and lost its table, so all delegations of the partition are revoked.
     */
    ALL
  }

  public DelegationRecall {
    subjects = List.copyOf(subjects);
    alone = List.copyOf(alone);
  }
}
