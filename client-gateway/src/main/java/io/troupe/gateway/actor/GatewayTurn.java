package io.troupe.gateway.actor;

import io.troupe.gateway.succession.Memo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One thread's run of a gateway actor. The thread processes some messages, releases the actor, and
 * then runs their effects: large copies and the callers' continuations. Effects thus run in
 * parallel with later messages, without a thread switch.
 */
final class GatewayTurn {
  private static final ThreadLocal<@Nullable GatewayTurn> CURRENT = new ThreadLocal<>();

  private final List<Runnable> effects = new ArrayList<>();

  /** Whether this turn is waiting for the dispatcher to offer it an actor. */
  private boolean acceptsActor;

  private @Nullable Runnable actor;

  private GatewayTurn() {}

  /** Processes messages, and then runs their effects. */
  static void run(Runnable messages) {
    new GatewayTurn().complete(messages);
  }

  /** Sends a message, and runs the actor on this thread if it was idle. */
  static void sendAndRun(Runnable send) {
    if (CURRENT.get() != null) {
      send.run();
      return;
    }
    GatewayTurn turn = new GatewayTurn();
    turn.complete(
        () -> {
          turn.acceptsActor = true;
          send.run();
          turn.acceptsActor = false;
          if (turn.actor != null) {
            turn.actor.run();
          }
        });
  }

  /** Returns whether the current thread will run an actor that has just received a message. */
  static boolean offer(Runnable actor) {
    GatewayTurn turn = CURRENT.get();
    if (turn == null || !turn.acceptsActor) {
      return false;
    }
    turn.acceptsActor = false;
    turn.actor = actor;
    return true;
  }

  /** Runs an effect once this thread has left the actor. The effect must not throw. */
  static void outside(Runnable effect) {
    GatewayTurn turn = CURRENT.get();
    if (turn == null) {
      effect.run();
    } else {
      turn.effects.add(effect);
    }
  }

  private void complete(Runnable messages) {
    // The thread also works for other calls, which must not see the record of its own.
    ScopedValue.where(Memo.OF_CALL, Memo.NONE)
        .run(
            () -> {
              GatewayTurn enclosing = CURRENT.get();
              CURRENT.set(this);
              try {
                messages.run();
              } finally {
                CURRENT.set(enclosing);
                effects.forEach(Runnable::run);
              }
            });
  }
}
