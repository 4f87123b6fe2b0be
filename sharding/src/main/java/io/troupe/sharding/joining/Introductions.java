package io.troupe.sharding.joining;

import io.troupe.sharding.link.Introduction;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Fetches over Artery the {@link Introduction} that newer nodes send at the start of a client link.
 */
public final class Introductions {
  private Introductions() {}

  /** Fails if the node at {@code host:port} does not answer within some seconds. */
  public static CompletionStage<Introduction> ask(ActorSystem<?> system, String hostPort) {
    return Reception.visit(system, hostPort)
        .thenApply(n -> new Introduction(n.node(), n.cluster(), n.isMember(), n.waitsFor()));
  }
}
