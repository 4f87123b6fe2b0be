package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.compat.LegacyFallbackNodeDialer;
import io.troupe.gateway.rpc.ClientConnectionDependencies;
import io.troupe.gateway.rpc.ClientRequestRouter;
import io.troupe.gateway.rpc.ClientSiteLocator;
import io.troupe.gateway.rpc.HedgedRequest;
import io.troupe.gateway.rpc.RemoteRpcClient;
import io.troupe.gateway.rpc.SeedAddresses;
import io.troupe.sharding.LatestClusterViewHolder;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.link.NodeHandshakeInfo;
import io.troupe.sharding.link.TcpLivenessProbe;
import io.troupe.sharding.security.ArteryTlsProvider;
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
final class RemoteClusterConnection implements AutoCloseable {
  /** How long a client tries to connect before it checks whether more time can help. */
  private static final Duration CONNECT_ROUND = Duration.ofSeconds(10);

  private static final int REQUESTS_PER_ROUND = 10;
  private static final String EXTENSIONS = "pekko.library-extensions";

  private final SeedAddresses seeds;
  private final ClientCredentials key;
  private final Optional<ActorSystem<?>> system;
  private final ClientRequestRouter links;
  private final RemoteRpcClient port;

  private RemoteClusterConnection(
      SeedAddresses seeds, ClientCredentials key, GatewaySettings settings, boolean hasSessions) {
    String site = ClientSiteLocator.configuredSite(key.config());
    this.seeds = seeds;
    this.key = key;
    this.system = hasSessions ? Optional.of(localSystem(key)) : Optional.empty();
    ClientConnectionDependencies context =
        system.isPresent()
            ? new ClientConnectionDependencies.WithActorSystem(system.get(), key.config())
            : new ClientConnectionDependencies.Standalone(
                key.security(), KryoSerializer.withoutActorSystem(), key.config());
    LatestClusterViewHolder view = new LatestClusterViewHolder();
    this.links =
        new ClientRequestRouter(
            sink -> new LegacyFallbackNodeDialer(context, sink), context, view::get, seeds);
    this.port =
        new RemoteRpcClient(
            links,
            view,
            key.security().grant(),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout());
    if (hasSessions) {
      port.trackSites(site);
    }
  }

  private static ActorSystem<?> localSystem(ClientCredentials key) {
    // A local system needs neither, and a mount's takeover would wait for them to load.
    List<String> extensions =
        key.config().getStringList(EXTENSIONS).stream()
            .filter(e -> !e.contains("SerializationExtension") && !e.contains("SystemMaterializer"))
            .toList();
    Config local =
        ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local", EXTENSIONS, extensions))
            .withFallback(key.config());
    return ActorSystem.create(
        SpawnProtocol.create(),
        NodeAddresses.SYSTEM,
        ArteryTlsProvider.setup(local, key.security()));
  }

  /**
   * Connects to the cluster through one of the given nodes.
   *
   * @param addresses comma-separated node addresses
   * @param hasSessions false avoids starting an ActorSystem
   * @throws FsException as {@link TroupeClient#connect(String, Config)}
   */
  static RemoteClusterConnection connect(
      String addresses, Config config, GatewaySettings settings, boolean hasSessions) {
    SeedAddresses seeds = new SeedAddresses(addresses);
    List<String> nodes = seeds.candidates(ClusterView.EMPTY);
    if (nodes.stream().allMatch(node -> NodeAddresses.socket(node).isUnresolved())) {
      throw new FsException(
          Errno.EIO,
          "no node answers at " + seeds.describe() + ": the host name cannot be resolved");
    }
    return connect(seeds, config, settings, hasSessions, true)
        .or(() -> connect(seeds, config, settings, hasSessions, false))
        .orElseThrow();
  }

  /** Returns empty if {@code abortOnNewKey} is set and a different key has appeared meanwhile. */
  private static Optional<RemoteClusterConnection> connect(
      SeedAddresses seeds,
      Config config,
      GatewaySettings settings,
      boolean hasSessions,
      boolean abortOnNewKey) {
    List<String> nodes = seeds.candidates(ClusterView.EMPTY);
    ClientCredentials key = ClientCredentials.of(config, nodes);
    RemoteClusterConnection remote = new RemoteClusterConnection(seeds, key, settings, hasSessions);
    boolean connected = false;
    try {
      AtomicBoolean hasAsked = new AtomicBoolean();
      // The DIR's master may die before it replies; another node soon takes over.
      connected =
          awaitAnswer(
              () ->
                  hasAsked.getAndSet(true) && abortOnNewKey && key.isOutdated(config, nodes)
                      ? CompletableFuture.completedStage(false)
                      : remote.port().refresh().thenApply(view -> true),
              remote::diagnose,
              CONNECT_ROUND,
              settings.metadataTimeout(),
              remote.links.clock()::nanos);
      if (!connected) {
        return Optional.empty();
      }
      key.startRenewal(remote.port()::view);
      return Optional.of(remote);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "interrupted while connecting to " + seeds.describe());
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
        return HedgedRequest.await(request, round.dividedBy(REQUESTS_PER_ROUND), round);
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
        LoggerFactory.getLogger(RemoteClusterConnection.class)
            .warn(
                "event=still-connecting waited={}s cause=\"{}\"",
                waited.toSeconds(),
                diagnosis.message());
      }
    }
  }

  /** Whether a process accepts connections at {@code host:port}; blocks for up to a second. */
  private static boolean listens(String node) {
    InetSocketAddress socket = NodeAddresses.socket(node);
    return !socket.isUnresolved()
        && TcpLivenessProbe.probe(socket).toCompletableFuture().join()
            == TcpLivenessProbe.Outcome.OPENED;
  }

  /** The first node that listens. Each gets two probes, because a busy client can miss a reply. */
  private static Optional<String> firstListening(List<String> nodes) {
    return Stream.concat(nodes.stream(), nodes.stream())
        .filter(RemoteClusterConnection::listens)
        .findFirst();
  }

  RemoteRpcClient port() {
    return port;
  }

  ClientRequestRouter links() {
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
    String none = "no node answers at " + seeds.describe();
    Optional<String> listening = firstListening(seeds.candidates(ClusterView.EMPTY));
    String address = listening.orElseGet(seeds::last);
    InetSocketAddress socket = NodeAddresses.socket(address);
    if (socket.isUnresolved()) {
      return new Diagnosis(none + ": the host name cannot be resolved", false);
    }
    TcpLivenessProbe.Outcome probed =
        listening.isPresent()
            ? TcpLivenessProbe.Outcome.OPENED
            : TcpLivenessProbe.probe(socket).toCompletableFuture().join();
    return switch (probed) {
      case REFUSED ->
          new Diagnosis(none + "; start one there, or give the address of a running node", false);
      case NONE -> new Diagnosis(none + ": the host is unreachable", false);
      case OPENED -> diagnoseListener(none, address);
    };
  }

  private Diagnosis diagnoseListener(String none, String address) {
    try {
      NodeHandshakeInfo node = links.probe(address).join();
      return new Diagnosis(none + explainNoReply(node), node.waitsFor().isEmpty());
    } catch (CompletionException e) {
      String cause = Objects.requireNonNullElse(e.getCause(), e).getMessage();
      return key.diagnoseRefusal(address)
          .map(refusal -> new Diagnosis(refusal, false))
          .orElseGet(
              () -> new Diagnosis(none + ", though a process listens there: " + cause, true));
    }
  }

  static String explainNoReply(NodeHandshakeInfo node) {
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
    system.ifPresent(ClientConnectionDependencies::terminate);
  }
}
