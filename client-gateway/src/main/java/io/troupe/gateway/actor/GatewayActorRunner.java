package io.troupe.gateway.actor;

import io.troupe.sharding.link.SendBatch;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One thread's run of a gateway actor. The thread processes some messages, releases the actor, and
 * then runs their effects: transfers, large copies and the callers' continuations. Effects thus run
 * in parallel with later messages, without a thread switch.
 */
public final class GatewayActorRunner {
  private static final ThreadLocal<GatewayActorRunner> CURRENT =
      ThreadLocal.withInitial(GatewayActorRunner::new);

  /**
   * An effect whose reply is immediate begins the next turn, so a long queue of failing requests
   * would overflow the stack. Turns at this depth leave their effects to the enclosing turn.
   */
  private static final int MAX_DEPTH = 16;

  private List<Runnable> effects = new ArrayList<>();
  private boolean isRunning;
  private int depth;

  /** Whether this turn is waiting for the dispatcher to offer it an actor. */
  private boolean acceptsActor;

  private @Nullable Runnable actor;

  private GatewayActorRunner() {}

  /** Processes messages, and then runs their effects. */
  public static void run(Runnable messages) {
    CURRENT.get().process(messages);
  }

  /** Sends a message, and runs the actor on this thread if it was idle. */
  public static <T> void tellAndRun(ActorRef<T> to, T message) {
    GatewayActorRunner turn = CURRENT.get();
    turn.acceptsActor = !turn.isRunning;
    try {
      to.tell(message);
    } finally {
      turn.acceptsActor = false;
    }
    Runnable offered = turn.actor;
    if (offered != null) {
      turn.actor = null;
      turn.process(offered);
    }
  }

  /** Returns whether the current thread will run an actor that has just received a message. */
  static boolean offer(Runnable actor) {
    GatewayActorRunner turn = CURRENT.get();
    if (!turn.acceptsActor) {
      return false;
    }
    turn.acceptsActor = false;
    turn.actor = actor;
    return true;
  }

  /** Runs an effect once this thread has left the actor. The effect must not throw. */
  public static void outside(Runnable effect) {
    GatewayActorRunner turn = CURRENT.get();
    if (turn.isRunning) {
      turn.effects.add(effect);
    } else {
      effect.run();
    }
  }

  /** Whether this thread has just run an actor, and is now running the effects. */
  public static boolean isInEffect() {
    return CURRENT.get().depth > 0;
  }

  private void process(Runnable messages) {
    boolean isNested = isRunning;
    isRunning = true;
    try {
      SendBatch.run(messages);
    } finally {
      isRunning = isNested;
      if (!isNested && depth < MAX_DEPTH) {
        runEffects();
      }
    }
  }

  private void runEffects() {
    depth++;
    try {
      while (!effects.isEmpty()) {
        List<Runnable> due = effects;
        effects = new ArrayList<>(); // an effect may begin the next turn
        for (Runnable effect : due) {
          effect.run();
        }
      }
    } finally {
      depth--;
    }
  }
}
