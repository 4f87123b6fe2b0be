package io.troupe.sharding.reachability;

import java.util.OptionalLong;
import org.apache.pekko.actor.Address;

/**
 * The state that a peer's failure detector shares with {@link LinkMonitorActor}. Pekko gives a
 * detector only the event stream, so the detector publishes this object there. Thread-safe.
 */
public final class MonitoredPeer {
  private final Address address;
  private volatile OptionalLong heartbeatAt = OptionalLong.empty();
  private volatile OptionalLong aliveAt = OptionalLong.empty();

  public MonitoredPeer(Address address) {
    this.address = address;
  }

  Address address() {
    return address;
  }

  public void recordHeartbeat(long atNanos) {
    heartbeatAt = OptionalLong.of(atNanos);
  }

  OptionalLong heartbeatAt() {
    return heartbeatAt;
  }

  public void recordAlive(long atNanos) {
    aliveAt = OptionalLong.of(atNanos);
  }

  /** When the peer last answered this node or one of its helpers. */
  public OptionalLong aliveAt() {
    return aliveAt;
  }
}
