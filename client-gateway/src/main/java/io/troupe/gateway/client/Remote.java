package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.ports.Entrances;
import io.troupe.gateway.ports.FirstAnswer;
import io.troupe.gateway.ports.LinkContext;
import io.troupe.gateway.ports.NodeLinks;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.NewestView;
import io.troupe.sharding.downing.Door;
import io.troupe.sharding.link.Introduction;
import io.troupe.sharding.security.Artery;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.slf4j.LoggerFactory;

/** A client's connection to the cluster from outside, whatever its key. Thread-safe. */
final class Remote implements AutoCloseable {
  /** How long a client tries to connect before it checks whether more time can help. */
  private static final Duration CONNECT_ROUND = Duration.ofSeconds(10);

  private static final int REQUESTS_PER_ROUND = 10;
  private static final String EXTENSIONS = "pekko.library-extensions";

  private final Entrances entrances;
  private final ClientKey key;
  private final Optional<ActorSystem<?>> system;
  private final NodeLinks links;
  private final OutsidePort port;

  private Remote(
      Entrances entrances, ClientKey key, GatewaySettings settings, boolean hasSessions) {
    this.entrances = entrances;
    this.key = key;
    this.system = hasSessions ? Optional.of(localSystem(key)) : Optional.empty();
    LinkContext context =
        system.isPresent()
            ? new LinkContext.OfSystem(system.get(), key.config())
            : new LinkContext.Standalone(
                key.security(), KryoSerializer.withoutActorSystem(), key.config());
    NewestView view = new NewestView();
    this.links = new NodeLinks(context, view::get, entrances);
    this.port =
        new OutsidePort(
            links,
            view,
            key.security().grant(),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout());
  }

  private static ActorSystem<?> localSystem(ClientKey key) {
    // A local system needs neither, and a mount's takeover would wait for them to load.
    List<String> extensions =
        key.config().getStringList(EXTENSIONS).stream()
            .filter(e -> !e.contains("SerializationExtension") && !e.contains("SystemMaterializer"))
            .toList();
    Config local =
        ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local", EXTENSIONS, extensions))
            .withFallback(key.config());
    return ActorSystem.create(
        SpawnProtocol.create(), ClusterNode.SYSTEM, Artery.setup(local, key.security()));
  }

  /**
   * Connects to the cluster through one of the given nodes.
   *
   * @param addresses comma-separated node addresses
   * @param hasSessions false avoids starting an ActorSystem
   * @throws FsException as {@link TroupeClient#connect(String, Config)}
   */
  static Remote connect(
      String addresses, Config config, GatewaySettings settings, boolean hasSessions) {
    Entrances entrances = new Entrances(addresses);
    List<String> told = entrances.inTurn(DirectoryView.EMPTY);
    if (told.stream().allMatch(node -> ClusterNode.socket(node).isUnresolved())) {
      throw new FsException(
          Errno.EIO, "no node answers at " + entrances.told() + ": the name has no address");
    }
    return connect(entrances, config, settings, hasSessions, true)
        .or(() -> connect(entrances, config, settings, hasSessions, false))
        .orElseThrow();
  }

  /** Returns empty if {@code yields} is set and a different key has appeared meanwhile. */
  private static Optional<Remote> connect(
      Entrances entrances,
      Config config,
      GatewaySettings settings,
      boolean hasSessions,
      boolean yields) {
    List<String> told = entrances.inTurn(DirectoryView.EMPTY);
    ClientKey key = ClientKey.of(config, told);
    Remote remote = new Remote(entrances, key, settings, hasSessions);
    boolean connected = false;
    try {
      AtomicBoolean hasAsked = new AtomicBoolean();
      // The DIR's master may die before it replies; another node soon takes over.
      connected =
          awaitAnswer(
              () ->
                  hasAsked.getAndSet(true) && yields && key.isOutdated(config, told)
                      ? CompletableFuture.completedStage(false)
                      : remote.port().refresh().thenApply(view -> true),
              remote::diagnose,
              CONNECT_ROUND,
              settings.metadataTimeout(),
              remote.links.clock()::nanos);
      if (!connected) {
        return Optional.empty();
      }
      key.keepFresh(remote.port()::view);
      return Optional.of(remote);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "interrupted while connecting to " + entrances.told());
    } finally {
      if (!connected) {
        remote.close();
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
  private static Optional<String> firstListening(List<String> nodes) {
    return Stream.concat(nodes.stream(), nodes.stream()).filter(Remote::listens).findFirst();
  }

  OutsidePort port() {
    return port;
  }

  NodeLinks links() {
    return links;
  }

  /** Only for a connection with sessions. */
  ActorSystem<?> system() {
    return system.orElseThrow();
  }

  /**
   * The reason why no node replies.
   *
   * @param mayBeLoad whether a node listens and has given no reason, so that either side may just
   *     be slow
   */
  record Diagnosis(String message, boolean mayBeLoad) {}

  /** Probes the nodes; blocks for some seconds. */
  private Diagnosis diagnose() {
    String none = "no node answers at " + entrances.told();
    Optional<String> listening = firstListening(entrances.inTurn(DirectoryView.EMPTY));
    String address = listening.orElseGet(entrances::last);
    InetSocketAddress socket = ClusterNode.socket(address);
    if (socket.isUnresolved()) {
      return new Diagnosis(none + ": the name has no address", false);
    }
    Door.Answer probed =
        listening.isPresent()
            ? Door.Answer.OPENED
            : Door.knock(socket).toCompletableFuture().join();
    return switch (probed) {
      case REFUSED -> new Diagnosis(none + "; is one running there?", false);
      case NONE -> new Diagnosis(none + ": the host is unreachable", false);
      case OPENED -> diagnoseListener(none, address);
    };
  }

  private Diagnosis diagnoseListener(String none, String address) {
    try {
      Introduction node = links.probe(address).join();
      return new Diagnosis(none + whySilent(node), node.waitsFor().isEmpty());
    } catch (CompletionException e) {
      String cause = Objects.requireNonNullElse(e.getCause(), e).getMessage();
      return key.whyRefused(address)
          .map(refusal -> new Diagnosis(refusal, false))
          .orElseGet(
              () -> new Diagnosis(none + ", though a process listens there: " + cause, true));
    }
  }

  static String whySilent(Introduction node) {
    if (!node.waitsFor().isEmpty()) {
      return " yet: it waits for " + node.waitsFor();
    }
    return node.serves()
        ? ": the node gets no answer from the DIR, which may be overloaded; is a node with role dir running?"
            + " If most DIR nodes are permanently lost, see troupe recover --help"
        : " yet: it is still starting";
  }

  @Override
  public void close() {
    port.close();
    key.close();
    system.ifPresent(LinkContext::terminate);
  }
}
