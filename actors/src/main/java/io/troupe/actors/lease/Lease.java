package io.troupe.actors.lease;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;

/**
 * The value that a cell agrees on: one node holds the lease in an epoch until it expires. Holder
 * and epoch identify a lease; a renewal extends it.
 *
 * @param until the expiry in microseconds since 1970, in true time; {@link #RELEASED} after a
 *     release
 */
public record Lease(NodeId holder, MasterEpoch epoch, long until) {
  public static final long RELEASED = 0;

  public boolean isSameAs(Lease o) {
    return epoch.equals(o.epoch) && holder.equals(o.holder);
  }

  public boolean isReleased() {
    return until == RELEASED;
  }

  public Lease released() {
    return new Lease(holder, epoch, RELEASED);
  }
}
