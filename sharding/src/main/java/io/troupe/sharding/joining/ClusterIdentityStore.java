package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** The cluster information that a node keeps across restarts. */
public interface ClusterIdentityStore {
  /** Stores nothing, so each start may join a different cluster. */
  ClusterIdentityStore NONE =
      new ClusterIdentityStore() {
        @Override
        public Optional<UUID> cluster() {
          return Optional.empty();
        }

        @Override
        public void saveClusterId(UUID cluster) {}
      };

  /** The id of the node's cluster; empty until it is known. */
  Optional<UUID> cluster();

  /** {@code host:port} of the nodes that had already left the cluster when this node stopped. */
  default Set<String> formerMembers() {
    return Set.of();
  }

  /** The stored {@link FencedNodes}, with their last addresses. */
  default Map<NodeId, String> fenced() {
    return Map.of();
  }

  /** Durably replaces the fenced nodes. */
  default void fence(Map<NodeId, String> nodes) throws IOException {}

  /** Durably stores the cluster id. Called once, on a thread that may block. */
  void saveClusterId(UUID cluster) throws IOException;
}
