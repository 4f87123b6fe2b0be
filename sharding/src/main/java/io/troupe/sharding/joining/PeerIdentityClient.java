package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/** Discovers which node runs at an address. Non-blocking and thread-safe. */
final class PeerIdentityClient {
  private final ActorSystem<?> system;
  private final NodeId self;

  PeerIdentityClient(ActorSystem<?> system, NodeId self) {
    this.system = system;
    this.self = self;
  }

  /** Probes an address. Completes within a few seconds, and never fails. */
  CompletionStage<PeerProbeResult> greet(String hostPort) {
    return greet(hostPort, false);
  }

  /**
   * Probes an address. With {@code notJoining}, the peer does not treat the greeting as a join
   * attempt.
   */
  CompletionStage<PeerProbeResult> greet(String hostPort, boolean notJoining) {
    Address address = NodeAddresses.address(hostPort);
    // Resolve the host name on another thread.
    return CompletableFuture.supplyAsync(() -> NodeAddresses.socket(hostPort))
        .thenCompose(
            socket ->
                socket.isUnresolved()
                    ? CompletableFuture.completedStage(new PeerProbeResult.NoSuchHost())
                    : TcpLivenessProbe.probe(socket)
                        .thenCompose(outcome -> afterPortProbe(address, outcome, notJoining)))
        .exceptionally(failure -> new PeerProbeResult.Unreachable());
  }

  private CompletionStage<PeerProbeResult> afterPortProbe(
      Address address, TcpLivenessProbe.Outcome outcome, boolean notJoining) {
    return switch (outcome) {
      case NONE -> CompletableFuture.completedStage(new PeerProbeResult.Unreachable());
      case REFUSED -> CompletableFuture.completedStage(new PeerProbeResult.NotListening());
      case OPENED -> ask(address, notJoining);
    };
  }

  /** A fenced node counts as absent, so that no node joins it or waits for it. */
  private PeerProbeResult applyFencing(PeerProbeResult.Node other) {
    FencedNodes fenced = FencedNodes.get(system);
    fenced.merge(other.node(), other.fenced());
    return fenced.contains(other.node()) ? new PeerProbeResult.NotListening() : other;
  }

  private CompletionStage<PeerProbeResult> ask(Address address, boolean notJoining) {
    return PeerIdentityEndpoint.ask(system, address, self, notJoining)
        .thenApplyAsync(this::applyFencing)
        .exceptionally(failure -> new PeerProbeResult.NoReply());
  }
}
