package io.troupe.gateway.client;

import com.typesafe.config.Config;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.downing.Door;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.LoggerFactory;

/** A client's way to the cluster from outside. Thread-safe. */
sealed interface Remote extends AutoCloseable permits Outside, Guest {
  /** How long a client tries to connect before it checks whether more time can help. */
  Duration CONNECT_ROUND = Duration.ofSeconds(10);

  int REQUESTS_PER_ROUND = 10;

  /** Before others are asked, too, than the node that has answered last. */
  Duration HEAD_START = Duration.ofSeconds(1);

  /**
   * Finds a node.
   *
   * @param addresses of nodes, with commas between them
   * @throws FsException as {@link TroupeClient#connect(String, Config)}
   */
  static Remote connect(String addresses, Config config, GatewaySettings settings) {
    Entrances entrances = new Entrances(addresses);
    List<String> told = entrances.inTurn(DirectoryView.EMPTY);
    if (told.stream().allMatch(node -> ClusterNode.socket(node).isUnresolved())) {
      throw new FsException(
          Errno.EIO, "no node answers at " + entrances.told() + ": the name has no address");
    }
    return connect(entrances, config, settings, true)
        .or(() -> connect(entrances, config, settings, false))
        .orElseThrow();
  }

  /** Empty where it {@code yields} to another key that has turned up meanwhile. */
  private static Optional<Remote> connect(
      Entrances entrances, Config config, GatewaySettings settings, boolean yields) {
    List<String> told = entrances.inTurn(DirectoryView.EMPTY);
    ClientKey key = ClientKey.of(config, told);
    Remote remote =
        key.security().grant().isPresent()
            ? new Guest(entrances, key, settings)
            : new Outside(entrances, key, settings);
    boolean connected = false;
    try {
      AtomicBoolean hasAsked = new AtomicBoolean();
      // The node that serves the directory may die with the question; another one follows soon.
      connected =
          awaitAnswer(
              () ->
                  hasAsked.getAndSet(true) && yields && key.isOutdated(config, told)
                      ? CompletableFuture.completedStage(false)
                      : remote.port().refresh().thenApply(view -> true),
              remote::diagnose,
              CONNECT_ROUND,
              settings.metadataTimeout(),
              System::nanoTime);
      if (!connected) {
        return Optional.empty();
      }
      remote.connected();
      key.keepFresh(remote.port()::view);
      return Optional.of(remote);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "interrupted while connecting to " + entrances.told());
    } finally {
      if (!connected) {
        remote.port().close();
        remote.system().terminate();
      }
    }
  }

  /** Repeats a request for one round, and up to {@code limit} while the cause may be load. */
  static <T> T awaitAnswer(
      Supplier<CompletionStage<T>> request,
      Supplier<Diagnosis> diagnose,
      Duration round,
      Duration limit,
      LongSupplier nanos)
      throws InterruptedException {
    long begin = nanos.getAsLong();
    while (true) {
      try {
        return FirstAnswer.await(request, round.dividedBy(REQUESTS_PER_ROUND), round);
      } catch (ExecutionException | TimeoutException e) {
        Diagnosis diagnosis = diagnose.get();
        if (!diagnosis.mayBeLoad()) {
          throw new FsException(Errno.EIO, diagnosis.message());
        }
        Duration waited = Duration.ofNanos(nanos.getAsLong() - begin);
        if (waited.compareTo(limit) >= 0) {
          throw new FsException(
              Errno.EIO,
              "%s (waited %d s; on an overloaded machine, raise troupe.gateway.metadata-timeout)"
                  .formatted(diagnosis.message(), waited.toSeconds()));
        }
        LoggerFactory.getLogger(Remote.class)
            .warn(
                "event=still-connecting waited={}s cause=\"{}\"",
                waited.toSeconds(),
                diagnosis.message());
      }
    }
  }

  /** Whether a process accepts connections at {@code host:port}; blocks for up to a second. */
  private static boolean listens(String node) {
    InetSocketAddress socket = ClusterNode.socket(node);
    return !socket.isUnresolved()
        && Door.knock(socket).toCompletableFuture().join() == Door.Answer.OPENED;
  }

  /** The first node that listens. Each gets two probes, because a busy client can miss a reply. */
  static Optional<String> firstListening(List<String> nodes) {
    return Stream.concat(nodes.stream(), nodes.stream()).filter(Remote::listens).findFirst();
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

  /**
   * Why no node answers.
   *
   * @param mayBeLoad a node listens and has given no reason, so either side may just be slow
   */
  record Diagnosis(String message, boolean mayBeLoad) {}

  /** Probes the nodes; blocks for some seconds. */
  Diagnosis diagnose();

  /** Called after the cluster's first answer. */
  default void connected() {}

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
