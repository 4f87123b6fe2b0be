package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.downing.TcpLivenessProbe;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/** Discovers which node runs at an address. Non-blocking and thread-safe. */
final class PeerDiscoveryClient {
  private final ActorSystem<?> system;
  private final NodeId self;

  PeerDiscoveryClient(ActorSystem<?> system, NodeId self) {
    this.system = system;
    this.self = self;
  }

  /** Probes an address. Completes within a few seconds, and never fails. */
  CompletionStage<Found> greet(String hostPort) {
    return greet(hostPort, false);
  }

  /**
   * Probes an address. With {@code notJoining}, the peer does not treat the greeting as a join
   * attempt.
   */
  CompletionStage<Found> greet(String hostPort, boolean notJoining) {
    Address address = ClusterNode.address(hostPort);
    // Resolve the host name on another thread.
    return CompletableFuture.supplyAsync(() -> ClusterNode.socket(hostPort))
        .thenCompose(
            socket ->
                socket.isUnresolved()
                    ? CompletableFuture.completedStage(new Found.NoSuchHost())
                    : TcpLivenessProbe.probe(socket)
                        .thenCompose(outcome -> afterPortProbe(address, outcome, notJoining)))
        .exceptionally(failure -> new Found.Unreachable());
  }

  private CompletionStage<Found> afterPortProbe(
      Address address, TcpLivenessProbe.Outcome outcome, boolean notJoining) {
    return switch (outcome) {
      case NONE -> CompletableFuture.completedStage(new Found.Unreachable());
      case REFUSED -> CompletableFuture.completedStage(new Found.NotListening());
      case OPENED -> ask(address, notJoining);
    };
  }

  /** A fenced node counts as absent, so that no node joins it or waits for it. */
  private Found applyFencing(Found.Node other) {
    FencedNodes fenced = FencedNodes.get(system);
    fenced.merge(other.node(), other.fenced());
    return fenced.contains(other.node()) ? new Found.NotListening() : other;
  }

  private CompletionStage<Found> ask(Address address, boolean notJoining) {
    return Reception.ask(system, address, self, notJoining)
        .thenApplyAsync(this::applyFencing)
        .exceptionally(failure -> new Found.NoReply());
  }
}
