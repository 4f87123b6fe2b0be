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
 */
public record RegisteredNode(
    NodeRegistration record,
    boolean online,
    long silentMillis,
    @AddedInLaterRelease long clockAheadSeconds,
    @AddedInLaterRelease boolean drains,
    @AddedInLaterRelease boolean gone) {

  public RegisteredNode draining(boolean now) {
    return now == drains
        ? this
        : new RegisteredNode(record, online, silentMillis, clockAheadSeconds, now, gone);
  }

  public RegisteredNode gone(boolean now) {
    return now == gone
        ? this
        : new RegisteredNode(record, online, silentMillis, clockAheadSeconds, drains, now);
  }

  public ServiceStatus toPublic() {
    return new ServiceStatus(
        record.toPublic(), online, silentMillis, clockAheadSeconds, drains, gone);
  }
}
