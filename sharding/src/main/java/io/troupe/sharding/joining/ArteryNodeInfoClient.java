package io.troupe.sharding.joining;

import io.troupe.sharding.link.NodeHandshakeInfo;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Fetches over Artery the {@link NodeHandshakeInfo} that newer nodes send at the start of a client
 * link.
 */
public final class ArteryNodeInfoClient {
  private ArteryNodeInfoClient() {}

  /** Fails if the node at {@code host:port} does not answer within some seconds. */
  public static CompletionStage<NodeHandshakeInfo> ask(ActorSystem<?> system, String hostPort) {
    return PeerIdentityEndpoint.askAsClient(system, hostPort)
        .thenApply(n -> new NodeHandshakeInfo(n.node(), n.cluster(), n.isMember(), n.waitsFor()));
  }
}
