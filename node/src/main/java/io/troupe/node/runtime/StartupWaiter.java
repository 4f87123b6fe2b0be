package io.troupe.node.runtime;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.time.Deadline;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.joining.FencedNodes;
import io.troupe.sharding.joining.NodeEvictedException;
import io.troupe.sharding.joining.StartupWaitReason;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Waits for startup conditions, which may take days. The node is already a member and can be
 * evicted meanwhile; the wait then fails, so that the node can start again.
 */
final class StartupWaiter {

  private StartupWaiter() {}

  /** Returns why the node's ActorSystem has terminated by itself, and what to do. */
  static String evictionReason(ActorSystem<?> system, NodeId node) {
    return FencedNodes.get(system).contains(node)
        ? FencedNodes.refusal(node)
        : NodeEvictedException.MESSAGE;
  }

  private static void requireMember(ActorSystem<?> system, NodeId node) {
    if (system.getWhenTerminated().toCompletableFuture().isDone()) {
      throw FencedNodes.get(system).contains(node)
          ? new IllegalStateException(FencedNodes.refusal(node))
          : new NodeEvictedException();
    }
  }

  /**
   * If an eviction is stopping the system, waits for its end and throws the eviction. Any step of
   * the start may fail meanwhile, with an error that does not name this cause.
   */
  static void failIfBeingEvicted(ActorSystem<?> system, NodeId node, Duration limit)
      throws InterruptedException {
    if (!isBeingEvicted(system)) {
      return;
    }
    try {
      system.getWhenTerminated().toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return; // the system may still use the data directory, so the process has to exit
    }
    requireMember(system, node);
  }

  static boolean isBeingEvicted(ActorSystem<?> system) {
    return CoordinatedShutdown.get(system)
        .getShutdownReason()
        .equals(Optional.of(CoordinatedShutdown.clusterDowningReason()));
  }

  static void await(ActorSystem<?> system, NodeId node, CompletionStage<?> stage)
      throws InterruptedException {
    try {
      CompletableFuture.anyOf(
              stage.toCompletableFuture(), system.getWhenTerminated().toCompletableFuture())
          .get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
    requireMember(system, node);
  }

  /** Waits until the DIR has the complete record of this process. */
  static void awaitRegistered(ActorSystem<?> system, NodeId node, Duration limit)
      throws InterruptedException {
    ClusterViewCache dirViewCache = ClusterViewCache.get(system);
    StartupWaitReason startupWaitReason = StartupWaitReason.get(system);
    Deadline deadline = Deadline.after(limit);
    while (!deadline.hasExpired()) {
      requireMember(system, node);
      startupWaitReason.report(
          "a quorum of the DIR's members; if most are permanently lost, see troupe recover --help");
      boolean known =
          dirViewCache
              .view()
              .service(node)
              .filter(s -> s.online() && isCurrent(s.record(), system.startTime()))
              .isPresent();
      if (known) {
        startupWaitReason.set("");
        return;
      }
      try {
        dirViewCache.refresh().toCompletableFuture().get(200, TimeUnit.MILLISECONDS);
      } catch (TimeoutException | ExecutionException e) {
        // Retried until the deadline.
      }
    }
    throw new IllegalStateException(
        "the DIR did not answer within "
            + limit.toSeconds()
            + " s; is a node with role dir running in this cluster?");
  }

  /**
   * Whether a record is complete and comes from the process with the given start time. After a
   * quick restart, the previous process's record is still online. A DIR of 0.2 also stores the
   * record of an OSD that is not listening yet.
   */
  static boolean isCurrent(NodeRegistration record, long startMillis) {
    return record.build().filter(b -> b.started().toEpochMilli() == startMillis).isPresent()
        && record.has(Role.OSD) == record.stream().isPresent();
  }
}
