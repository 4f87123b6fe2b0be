package io.troupe.actors.session;

import java.util.List;

/**
 * A partition's reply to the renewal of a session.
 *
 * @param epoch never 0; changes when the client has to verify its locks and report its state again
 * @param lockGraceMillis no lock is revoked for this long after the renewal was sent
 * @param lost those of the files to verify on which the session has no locks
 * @param isLate the partition may have treated some of the client's open files as closed
 */
public record SessionLease(
    PartitionServerIncarnation incarnation,
    long epoch,
    long lockGraceMillis,
    List<Long> lost,
    boolean isLate) {
  public SessionLease {
    lost = List.copyOf(lost);
  }
}
