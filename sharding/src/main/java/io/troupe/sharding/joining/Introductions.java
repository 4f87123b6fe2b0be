package io.troupe.sharding.joining;

import io.troupe.sharding.link.Introduction;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/** Asks a node over Artery for what newer nodes tell a client at the start of its link. */
public final class Introductions {
  private Introductions() {}

  /** Fails if the node at {@code host:port} does not answer within some seconds. */
  public static CompletionStage<Introduction> ask(ActorSystem<?> system, String hostPort) {
    return Reception.visit(system, hostPort)
        .thenApply(n -> new Introduction(n.node(), n.cluster(), n.isMember(), n.waitsFor()));
  }
}
