package io.troupe.gateway.ports;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.gateway.relay.RelayCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** How the requests of a client outside of the cluster get to nodes. */
interface Conduit {
  /**
   * Asks once. Fails where nobody answers, with an {@link FsException} where it is known why.
   *
   * @param what is served by one of those behind; empty for what any node passes on
   */
  <R> CompletionStage<R> ask(
      Optional<Object> what,
      Function<ActorRef<R>, RelayCommand> command,
      Duration limit,
      List<NodeId> behind);

  /** Before the view is asked for, which is done each second or so. */
  CompletionStage<?> prepare();

  void close();
}
