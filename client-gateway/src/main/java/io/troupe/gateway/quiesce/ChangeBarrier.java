package io.troupe.gateway.quiesce;

import io.troupe.actors.errors.Done;
import io.troupe.gateway.actor.GatewayMailbox;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Tracks the calls that change a volume, and queues new ones while it is closed. Confined to the
 * gateway actor.
 */
final class ChangeBarrier {
  /** The calls that began between two requests for {@link #earlierCalls}. */
  private static final class Generation {
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Includes one for as long as further calls may join. */
    int running = 1;

    void leave() {
      if (--running == 0) {
        ended.complete(null);
      }
    }
  }

  private final GatewayMailbox mailbox;

  /** The callers' limits on requests in flight bound it. */
  private final Deque<Runnable> queue = new ArrayDeque<>();

  private Generation current = new Generation();
  private CompletableFuture<Void> earlier = CompletableFuture.completedFuture(null);

  ChangeBarrier(GatewayMailbox mailbox) {
    this.mailbox = mailbox;
  }

  boolean hasQueued() {
    return !queue.isEmpty();
  }

  /** Starts a change now. */
  <T> CompletionStage<T> run(Supplier<CompletionStage<T>> change) {
    Generation generation = current;
    CompletionStage<T> result = change.get();
    if (!result.toCompletableFuture().isDone()) {
      generation.running++;
      var unused = result.whenComplete((value, failure) -> mailbox.run(generation::leave));
    }
    return result;
  }

  /** Starts a call at the next {@link #release}, after those that are queued. */
  <T> CompletionStage<T> enqueue(Supplier<CompletionStage<T>> call) {
    Supplier<CompletionStage<T>> withMemo = mailbox.withCurrentMemo(call);
    CompletableFuture<Done> turn = new CompletableFuture<>();
    queue.add(() -> turn.complete(Done.DONE));
    return turn.thenCompose(done -> withMemo.get());
  }

  /** Starts the queued calls, for as long as the condition holds. */
  void release(BooleanSupplier isOpen) {
    while (!queue.isEmpty() && isOpen.getAsBoolean()) {
      queue.remove().run();
    }
  }

  /** Completes when all changes that have started so far have ended. */
  CompletionStage<Void> earlierCalls() {
    Generation last = current;
    current = new Generation();
    last.leave();
    earlier = CompletableFuture.allOf(earlier, last.ended);
    return earlier;
  }
}
