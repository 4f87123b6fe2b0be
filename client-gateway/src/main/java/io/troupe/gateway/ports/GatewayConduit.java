package io.troupe.gateway.ports;

import io.troupe.actors.ask.Asks;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.gateway.relay.GatewayActor;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.ClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * By connections of its own to the nodes that serve, and through a gateway actor where there are
 * none.
 */
final class GatewayConduit implements Conduit {
  /** How the gateway is reached. */
  private record Way(ActorSystem<?> system, GatewayLink gateway) {}

  private final Supplier<DirectoryView> view;
  private final Duration timeout;
  private final DirectLinks links;
  private volatile Way way;

  GatewayConduit(
      ActorSystem<?> system, GatewayLink gateway, Supplier<DirectoryView> view, Duration timeout) {
    this.way = new Way(system, gateway);
    this.view = view;
    this.timeout = timeout;
    this.links = new DirectLinks(view);
  }

  /** See {@link OutsidePort#moveTo}. */
  CompletionStage<Boolean> moveTo(ActorSystem<?> system, GatewayLink gateway) {
    return gateway
        .suspect()
        .thenApply(
            found -> {
              if (found) {
                way = new Way(system, gateway);
              }
              return found;
            });
  }

  @Override
  public <R> CompletionStage<R> ask(
      Optional<Object> what,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit,
      List<NodeId> behind) {
    Way w = way;
    Optional<ActorRef<RelayCommand>> found = w.gateway.now();
    Optional<CompletableFuture<R>> direct =
        what.filter(served -> found.isEmpty() || !links.isDoubtful(served))
            .flatMap(served -> links.ask(w.system, served, behind, command, limit));
    if (direct.isEmpty() && found.isEmpty()) {
      return CompletableFuture.failedFuture(new FsException(Errno.EIO, w.gateway.whyAway()));
    }
    CompletionStage<R> answer =
        direct.isPresent() ? direct.get() : Asks.ask(found.get(), command, limit, w.system);
    // Not the gateway's fault if it was waited for somebody behind it.
    Runnable findOut =
        () -> {
          w.gateway.suspect();
          behind.forEach(node -> greet(w.system, node));
        };
    // What may take long is not to hide for as long that nobody listens.
    Cancellable early =
        limit.compareTo(timeout) > 0
            ? w.system.scheduler().scheduleOnce(timeout, findOut, w.system.executionContext())
            : Cancellable.alreadyCancelled();
    return answer.whenComplete(
        (a, failure) -> {
          early.cancel();
          if (failure instanceof TimeoutException) {
            findOut.run();
          }
        });
  }

  /**
   * Sends a node something of no importance. One that has given this client up answers the
   * gateway's requests without its answers ever being sent; it says so when it hears from the
   * client itself.
   */
  private void greet(ActorSystem<?> system, NodeId node) {
    view.get()
        .service(node)
        .map(s -> ClusterNode.address(s.record().address()))
        .ifPresent(
            address ->
                ClusterNode.systemActor(system, address, GatewayActor.NAME)
                    .tell(greeting(node), org.apache.pekko.actor.ActorRef.noSender()));
  }

  /** Pekko sends texts as they are, and of our own records only whole messages. */
  static Identify greeting(NodeId node) {
    return new Identify(node.toString());
  }

  /** Looks for the gateway if it is away. */
  @Override
  public CompletionStage<?> prepare() {
    GatewayLink gateway = way.gateway;
    CompletionStage<Boolean> found =
        gateway.now().isPresent() ? CompletableFuture.completedFuture(true) : gateway.suspect();
    // A node that listens to this client no more still answers by the client's own connections.
    return found.thenRun(() -> links.used().forEach(node -> greet(way.system, node)));
  }

  @Override
  public void close() {
    links.close();
  }
}
