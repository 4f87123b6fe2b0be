package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** What a node remembers of its cluster from one start to the next. */
public interface ClusterMemory {
  /** For nodes that remember nothing: each start may be in another cluster. */
  ClusterMemory NONE =
      new ClusterMemory() {
        @Override
        public Optional<UUID> cluster() {
          return Optional.empty();
        }

        @Override
        public void learned(UUID cluster) {}
      };

  /** Of which it is a member; empty before it has heard. */
  Optional<UUID> cluster();

  /** {@code host:port} of nodes that were members once, and none any more when this one ended. */
  default Set<String> former() {
    return Set.of();
  }

  /** The stored {@link FencedNodes}, with their last addresses. */
  default Map<NodeId, String> fenced() {
    return Map.of();
  }

  /** Replaces them; durable when it returns. */
  default void fence(Map<NodeId, String> nodes) throws IOException {}

  /** Called once, on a thread that may block; durable when it returns. */
  void learned(UUID cluster) throws IOException;
}
