package io.troupe.actors.directory;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * A registered node as the DIR sees it.
 *
 * @param online whether the last heartbeat is recent enough
 * @param silentMillis time since the last heartbeat
 * @param clockAheadSeconds how far its clock is ahead of the DIR's; negative if it is behind
 * @param drains whether it is a draining OSD, which gets no new data
 * @param gone whether it is an OSD that is lost, or has been silent too long to wait for
 * @param maintenanceEndSeconds when the maintenance of its host ends, since the epoch; 0 if there
 *     is none
 * @param replacementPaused whether it is an offline OSD that is not replaced because too many are
 *     offline
 */
public record RegisteredNode(
    NodeRegistration record,
    boolean online,
    long silentMillis,
    @AddedInLaterRelease long clockAheadSeconds,
    @AddedInLaterRelease boolean drains,
    @AddedInLaterRelease boolean gone,
    @AddedInLaterRelease long maintenanceEndSeconds,
    @AddedInLaterRelease boolean replacementPaused) {

  public RegisteredNode draining(boolean now) {
    return now == drains
        ? this
        : new RegisteredNode(
            record,
            online,
            silentMillis,
            clockAheadSeconds,
            now,
            gone,
            maintenanceEndSeconds,
            replacementPaused);
  }

  public RegisteredNode gone(boolean now) {
    return now == gone
        ? this
        : new RegisteredNode(
            record,
            online,
            silentMillis,
            clockAheadSeconds,
            drains,
            now,
            maintenanceEndSeconds,
            replacementPaused);
  }

  /** Returns a copy with other reasons to postpone the node's replacement. */
  public RegisteredNode postponed(long endSeconds, boolean paused) {
    return endSeconds == maintenanceEndSeconds && paused == replacementPaused
        ? this
        : new RegisteredNode(
            record, online, silentMillis, clockAheadSeconds, drains, gone, endSeconds, paused);
  }

  public boolean isInMaintenance() {
    return maintenanceEndSeconds != 0;
  }

  public ServiceStatus toPublic() {
    return new ServiceStatus(
        record.toPublic(), online, silentMillis, clockAheadSeconds, drains, gone);
  }
}
