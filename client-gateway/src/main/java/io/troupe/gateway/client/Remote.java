package io.troupe.gateway.client;

import com.typesafe.config.Config;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.security.LocalNodes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/** A client's way to the cluster from outside. Thread-safe. */
sealed interface Remote extends AutoCloseable permits Outside, Guest {
  Duration CONNECT_LIMIT = Duration.ofSeconds(10);

  /** Before others are asked, too, than the node that has answered last. */
  Duration HEAD_START = Duration.ofSeconds(1);

  /**
   * Finds a node.
   *
   * @param addresses of nodes, with commas between them
   * @throws FsException EIO where none of them answers within 10 s, EACCES for a key that cannot be
   *     used
   */
  static Remote connect(String addresses, Config config, GatewaySettings settings) {
    Entrances entrances = new Entrances(addresses);
    List<String> told = entrances.inTurn(DirectoryView.EMPTY);
    if (told.stream().allMatch(node -> ClusterNode.socket(node).isUnresolved())) {
      throw new FsException(
          Errno.EIO, "no node answers at " + entrances.told() + ": the name has no address");
    }
    ClientKey key = ClientKey.of(LocalNodes.complete(config, told));
    Remote remote =
        key.security().grant().isPresent()
            ? new Guest(entrances, key, settings)
            : new Outside(entrances, key, settings);
    boolean connected = false;
    try {
      // The node that serves the directory may die with the question; another one follows soon.
      FirstAnswer.await(remote.port()::refresh, HEAD_START, CONNECT_LIMIT);
      key.keepFresh(remote.port()::view);
      connected = true;
      return remote;
    } catch (ExecutionException | TimeoutException e) {
      // A node that was started at the same moment has left its key only now.
      Config later = LocalNodes.complete(key.config(), told);
      if (KeyFile.of(key.config()).isEmpty() && KeyFile.of(later).isPresent()) {
        return connect(addresses, later, settings);
      }
      throw new FsException(Errno.EIO, remote.whyNot());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "interrupted while connecting to " + addresses);
    } finally {
      if (!connected) {
        remote.port().close();
        remote.system().terminate();
      }
    }
  }

  /** Waits for one that was told to end. */
  static void awaitEnd(ActorSystem<?> system) {
    try {
      system.getWhenTerminated().toCompletableFuture().get(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LoggerFactory.getLogger(Remote.class).warn("event=terminate-timeout");
    }
  }

  OutsidePort port();

  /** The one that is of use now. */
  ActorSystem<?> system();

  /** Why no node answers, for people; takes some seconds. */
  String whyNot();

  /**
   * Called every second or so: learns what is new of the cluster, and finds out whether it listens.
   *
   * @param renewed told when all sessions are to begin anew, and in which ActorSystem
   */
  void tick(Consumer<ActorSystem<?>> renewed);

  default void began(ActorRef<SessionEvent> session) {}

  default void ended(ActorRef<SessionEvent> session) {}

  @Override
  void close();
}
