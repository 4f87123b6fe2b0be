package io.troupe.sharding;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ViewVersion;
import java.util.List;
import java.util.Optional;

/** Creates {@link ClusterView} instances with defaults for tests. */
public final class ClusterViewFixtures {
  private ClusterViewFixtures() {}

  public static ClusterView create(
      ViewVersion version, List<RegisteredNode> services, List<RegisteredVolume> volumes) {
    return new ClusterView(
        version, services, volumes, Optional.empty(), ProtocolVersions.FIRST, List.of());
  }
}
