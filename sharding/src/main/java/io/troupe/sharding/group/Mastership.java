package io.troupe.sharding.group;

import io.troupe.actors.id.Epoch;
import java.time.Instant;

/**
 * A member's right to act as master of its group.
 *
 * @param epoch the log epoch in which it serves; NONE if it does not
 * @param until the local time at which it must stop, extended by each lease renewal
 */
public record Mastership(Epoch epoch, Instant until) {
  public static final Mastership NONE = new Mastership(Epoch.NONE, Instant.MIN);

  /** Whether this member is currently the only one that can act for the group. */
  public boolean isValid(Instant now) {
    return !epoch.equals(Epoch.NONE) && now.isBefore(until);
  }
}
