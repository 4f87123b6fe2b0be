package io.troupe.sharding;

import io.troupe.actors.id.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Cancellable;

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
   * @param schedule runs a task periodically
   */
  static void watch(
      CompletableFuture<?> reply,
      NodeId recipient,
      Supplier<Optional<NodeId>> master,
      Function<Runnable, Cancellable> schedule) {
    Cancellable polling =
        schedule.apply(
            () -> {
              if (!master.get().orElse(recipient).equals(recipient)) {
                reply.completeExceptionally(
                    new TimeoutException(
                        "node " + recipient + " did not reply and is no longer master"));
              }
            });
    var unused = reply.whenComplete((result, failure) -> polling.cancel());
  }
}
