package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.downing.Door;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/** Discovers which node runs at an address. Non-blocking and thread-safe. */
final class Greeter {
  private final ActorSystem<?> system;
  private final NodeId self;

  Greeter(ActorSystem<?> system, NodeId self) {
    this.system = system;
    this.self = self;
  }

  /** Probes an address. Completes within a few seconds, and never fails. */
  CompletionStage<Found> greet(String hostPort) {
    return greet(hostPort, false);
  }

  /**
   * Probes an address. With {@code visits}, the peer does not treat the greeting as a join attempt.
   */
  CompletionStage<Found> greet(String hostPort, boolean visits) {
    Address address = ClusterNode.address(hostPort);
    // Resolve the host name on another thread.
    return CompletableFuture.supplyAsync(() -> ClusterNode.socket(hostPort))
        .thenCompose(
            socket ->
                socket.isUnresolved()
                    ? CompletableFuture.completedStage(new Found.NoSuchHost())
                    : Door.knock(socket).thenCompose(answer -> behind(address, answer, visits)))
        .exceptionally(failure -> new Found.NoWay());
  }

  private CompletionStage<Found> behind(Address address, Door.Answer answer, boolean visits) {
    return switch (answer) {
      case NONE -> CompletableFuture.completedStage(new Found.NoWay());
      case REFUSED -> CompletableFuture.completedStage(new Found.Nobody());
      case OPENED -> ask(address, visits);
    };
  }

  /** A fenced node counts as absent, so that no node joins it or waits for it. */
  private Found heard(Found.Node other) {
    FencedNodes fenced = FencedNodes.get(system);
    fenced.merge(other.node(), other.fenced());
    return fenced.contains(other.node()) ? new Found.Nobody() : other;
  }

  private CompletionStage<Found> ask(Address address, boolean visits) {
    return Reception.ask(system, address, self, visits)
        .thenApplyAsync(this::heard)
        .exceptionally(failure -> new Found.Silence());
  }
}
