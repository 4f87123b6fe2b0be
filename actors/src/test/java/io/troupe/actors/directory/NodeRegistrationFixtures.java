package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;

/** Creates {@link NodeRegistration} instances with defaults for tests. */
public final class NodeRegistrationFixtures {
  private NodeRegistrationFixtures() {}

  public static NodeRegistration create(
      NodeId node,
      List<Role> roles,
      String address,
      Optional<StreamEndpoint> stream,
      long capacityBytes,
      long freeBytes) {
    return new NodeRegistration(
        node,
        roles,
        address,
        stream,
        capacityBytes,
        freeBytes,
        Optional.empty(),
        "",
        Optional.empty(),
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        0,
        0,
        Optional.empty(),
        List.of());
  }
}
