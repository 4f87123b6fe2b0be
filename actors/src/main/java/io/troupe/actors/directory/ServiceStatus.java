package io.troupe.actors.directory;

/**
 * A registered node as the DIR sees it.
 *
 * <p>This is the frozen public view of {@link RegisteredNode}.
 *
 * @param online whether the last heartbeat is recent enough
 * @param silentMillis time since the last heartbeat
 * @param clockAheadSeconds how far its clock is ahead of the DIR's; negative if it is behind
 * @param drains whether it is a draining OSD, which gets no new data
 * @param gone whether it is an OSD that is lost, or has been silent too long to wait for
 */
public record ServiceStatus(
    ServiceRecord record,
    boolean online,
    long silentMillis,
    long clockAheadSeconds,
    boolean drains,
    boolean gone) {
  /** Creates the status of a node that is neither draining nor lost. */
  public ServiceStatus(
      ServiceRecord record, boolean online, long silentMillis, long clockAheadSeconds) {
    this(record, online, silentMillis, clockAheadSeconds, false, false);
  }

  /** Creates the status of a node without clock skew. */
  public ServiceStatus(ServiceRecord record, boolean online, long silentMillis) {
    this(record, online, silentMillis, 0);
  }

  public ServiceStatus draining(boolean now) {
    return now == drains
        ? this
        : new ServiceStatus(record, online, silentMillis, clockAheadSeconds, now, gone);
  }

  public ServiceStatus gone(boolean now) {
    return now == gone
        ? this
        : new ServiceStatus(record, online, silentMillis, clockAheadSeconds, drains, now);
  }

  RegisteredNode internal() {
    return new RegisteredNode(
        record.internal(), online, silentMillis, clockAheadSeconds, drains, gone, 0, false);
  }
}
