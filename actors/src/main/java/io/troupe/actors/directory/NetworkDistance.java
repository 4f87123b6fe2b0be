package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Collection;

/**
 * How far away a peer is, for the timeouts that were chosen for a local network. Each such timeout
 * grows by an allowance for every exchange of messages that it covers, and stays as it is at
 * distance zero. Safety never depends on a distance.
 *
 * @param roundTrip measured on the idle link
 */
public record NetworkDistance(Duration roundTrip) {

  /** A bulk transfer fills the link's queue, which routers size to about one round trip. */
  private static final int LOADED_FACTOR = 2;

  /** A longer measurement shows a stalled peer rather than a distant one. */
  private static final Duration MAX_ROUND_TRIP = Duration.ofSeconds(1);

  public static final NetworkDistance LOCAL = new NetworkDistance(Duration.ZERO);

  public NetworkDistance {
    roundTrip = Duration.ofNanos(Math.clamp(roundTrip.toNanos(), 0, MAX_ROUND_TRIP.toNanos()));
  }

  /** Returns the distance to the farthest of these nodes. */
  public static NetworkDistance toFarthest(SiteTopology topology, Collection<NodeId> nodes) {
    if (topology.distances().pairs().isEmpty()) {
      return LOCAL;
    }
    long nanos = 0;
    for (NodeId node : nodes) {
      nanos = Math.max(nanos, topology.roundTripTo(node).toNanos());
    }
    return new NetworkDistance(Duration.ofNanos(nanos));
  }

  /** Returns the time to allow for one request and its reply, even while the link is full. */
  public Duration allowance() {
    return roundTrip.multipliedBy(LOADED_FACTOR);
  }

  /** Returns a timeout that covers so many consecutive exchanges over this distance. */
  public Duration extend(Duration localTimeout, int exchanges) {
    return roundTrip.isZero()
        ? localTimeout
        : localTimeout.plus(allowance().multipliedBy(exchanges));
  }
}
