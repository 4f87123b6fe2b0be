package io.troupe.gateway.rpc;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Opens connections to nodes. Thread-safe. */
public interface NodeDialer {
  /** Connects to the node at {@code host:port}; completes or fails within a bounded time. */
  CompletableFuture<ClientToNodeConnection> dial(String address);

  /** Ends session proxies in this process, and returns the sessions that have lost theirs. */
  default List<String> updateSessions(List<String> sessions, List<String> ended) {
    return List.of();
  }

  /** Called every second. */
  default void tick() {}

  default void close() {}
}
