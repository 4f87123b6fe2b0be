package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import java.time.Instant;

/**
 * A member's right to act as master of its group.
 *
 * @param epoch the log epoch in which it serves; NONE if it does not
 * @param until the local time at which it must stop, extended by each lease renewal
 */
public record GroupMasterLease(MasterEpoch epoch, Instant until) {
  public static final GroupMasterLease NONE = new GroupMasterLease(MasterEpoch.NONE, Instant.MIN);

  /** Whether this member is currently the only one that can act for the group. */
  public boolean isValid(Instant now) {
    return !epoch.equals(MasterEpoch.NONE) && now.isBefore(until);
  }
}
