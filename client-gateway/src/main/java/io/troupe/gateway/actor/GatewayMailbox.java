package io.troupe.gateway.actor;

import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The gateway actor as its components see it: it brings replies and timeouts back into the actor.
 * Thread-safe.
 */
public interface GatewayMailbox extends Executor {
  /** For a component that belongs to no volume: everything runs at once on the calling thread. */
  GatewayMailbox NONE = Runnable::run;

  /** Copying this many bytes costs about as much as leaving the actor and returning to it. */
  int MAX_COPY_BYTES = 64 << 10;

  /** Queues an event. The calling thread does not run the actor, so it may hold locks. */
  @Override
  void execute(Runnable event);

  /** Continues the actor's own work in the actor, and at once if the caller is the actor. */
  default void run(Runnable action) {
    action.run();
  }

  /** Like {@link #run}, for a transport or timer thread, which may run the actor itself. */
  default void deliver(Runnable event) {
    event.run();
  }

  /** Whether the caller is the actor. */
  default boolean isCurrent() {
    return true;
  }

  /**
   * Sends a request from outside the actor, with the caller's idempotency record. The reply
   * completes outside the actor.
   *
   * @param <T> the result of the component's method that the request stands for
   */
  default <T> CompletionStage<T> forward(AdminRequest request) {
    throw new IllegalStateException("no gateway actor can receive " + request);
  }

  /** Returns a stage that completes in the actor. Only the actor may call this. */
  default <T> CompletionStage<T> pipeIn(CompletionStage<T> reply) {
    return reply;
  }

  /** Returns a stage that completes outside the actor, for a caller's own code. */
  default <T> CompletionStage<T> pipeOut(CompletionStage<T> result) {
    return result;
  }

  /** Starts a copy or a transfer outside the actor, and delivers its result to the actor. */
  default <T> CompletionStage<T> offload(Supplier<CompletionStage<T>> work) {
    return work.get();
  }

  /**
   * Returns the idempotency record of the call that the actor is starting. The actor must not use
   * {@link IdempotencyRecord#ofCall}, because its thread may be within another call.
   */
  default IdempotencyRecord memo() {
    return IdempotencyRecord.ofCall();
  }

  /**
   * Returns an operation that sees the current {@link #memo}, even if it starts in a later message.
   */
  default <T> Supplier<T> withCurrentMemo(Supplier<T> operation) {
    return operation;
  }
}
