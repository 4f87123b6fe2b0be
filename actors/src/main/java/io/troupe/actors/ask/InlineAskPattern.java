package io.troupe.actors.ask;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.FutureConverters;

/**
 * A variant of Pekko's ask whose dependent stages run on the replying thread. The stage that {@link
 * AskPattern} returns moves every dependent to the common pool, and waking a pool thread costs as
 * much as the rest of a lookup.
 */
public final class InlineAskPattern {
  private InlineAskPattern() {}

  /**
   * Sends a request that contains a reply address.
   *
   * @return the reply. It completes on the replying thread, usually an actor's, so dependent stages
   *     must not block. Fails with a {@link java.util.concurrent.TimeoutException} after the
   *     timeout
   */
  public static <M, R> CompletableFuture<R> ask(
      ActorRef<M> to, Function<ActorRef<R>, M> message, Duration timeout, ActorSystem<?> system) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    FutureConverters.asScala(AskPattern.<M, R>ask(to, message::apply, timeout, system.scheduler()))
        .onComplete(
            outcome ->
                outcome.isSuccess()
                    ? reply.complete(outcome.get())
                    : reply.completeExceptionally(outcome.failed().get()),
            ExecutionContext.parasitic$.MODULE$);
    return reply;
  }
}
