package io.troupe.sharding;

import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import java.util.List;
import java.util.Optional;

/** Stream endpoints for test heartbeats. The DIR does not register an OSD without one. */
public final class StreamEndpoints {
  /** The endpoint of an OSD that is listening. */
  public static final Optional<StreamEndpoint> LISTENING =
      Optional.of(new StreamEndpoint("host", "/driver", "h:2"));

  private StreamEndpoints() {}

  /** The endpoint of a started node with the given roles. */
  public static Optional<StreamEndpoint> of(List<Role> roles) {
    return roles.contains(Role.OSD) ? LISTENING : Optional.empty();
  }
}
