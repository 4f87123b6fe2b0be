package io.troupe.osd.cache;

import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The cluster and the clocks, as a cache sees them. */
interface CacheEnvironment {
  NodeId self();

  CacheLocator locator();

  /** Returns the node of an OSD, or the master of a replica set if it is known. */
  Optional<NodeId> masterOf(OsdId store);

  /** Whether an OSD has left the cluster for good. */
  boolean isDecommissioned(OsdId store);

  /** Sends an object request; ETIMEDOUT if there is no reply. */
  CompletionStage<Result<ObjectIoResult>> transfer(
      NodeId node, ObjectRequest request, MemorySegment memory);

  /** Runs an action on the cache's thread, after its current work. Any thread may call this. */
  void execute(Runnable action);

  /**
   * Returns a stage that completes on the cache's thread, and never during the current call of the
   * cache.
   */
  default <T> CompletionStage<T> pipeIn(CompletionStage<T> stage) {
    CompletableFuture<T> onThread = new CompletableFuture<>();
    var unused = stage.thenAccept(value -> execute(() -> onThread.complete(value)));
    return onThread;
  }

  /** A monotonic clock. */
  long nanos();

  /** The time since the epoch. */
  long millis();

  /** Returns a transport to a node, whose replies arrive on the cache's thread. */
  default CacheRequest.Transport to(NodeId node) {
    return (request, memory) -> pipeIn(transfer(node, request, memory));
  }
}
