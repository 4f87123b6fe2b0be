package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Ends the wait for a master's reply once another node has taken over. A request dies silently with
 * its recipient, and its timeout is much longer than an election.
 */
final class FailoverAwareReply {
  private FailoverAwareReply() {}

  /**
   * Polls the master until the reply is complete. After a failover, the reply fails with a {@link
   * TimeoutException}, because its outcome is as unknown as after a timeout.
   *
   * @param delayed runs each task after the polling interval
   */
  static void watch(CompletableFuture<?> reply, NodeId recipient, Supplier<Optional<NodeId>> master, Executor delayed) {
    delayed.execute(
        () -> {
          if (reply.isDone()) {
            return;
          }
          if (master.get().orElse(recipient).equals(recipient)) {
            watch(reply, recipient, master, delayed);
          } else {
            reply.completeExceptionally(new TimeoutException("node " + recipient + " did not reply and is no longer master"));
          }
        });
  }
}
