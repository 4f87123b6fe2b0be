package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Security;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.ports.GatewayLink;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.gateway.relay.GatewayActor;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.downing.Door;
import io.troupe.sharding.joining.ClusterIds;
import io.troupe.sharding.joining.Waiting;
import io.troupe.sharding.security.Artery;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.Offices;
import io.troupe.sharding.security.Probe;
import io.troupe.sharding.security.Renewal;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's way to the cluster from outside: an ActorSystem, and another one in its place when
 * that is of no use any more. A node that has not heard of a client for some ten seconds, since the
 * client's machine slept or the network was away, never listens to that ActorSystem again.
 * Thread-safe.
 */
final class Outside implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Outside.class);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(10);

  /** Before others are asked, too, than the node that has answered last. */
  private static final Duration HEAD_START = Duration.ofSeconds(1);

  private static final String WITHOUT_KEY =
      "troupe client create makes one, --key or troupe.tls.key names it"
          + " (root on the node's machine: --config DATA/access.conf)";

  private final Entrances entrances;
  private final Config config;
  private final Security security;
  private final GatewaySettings settings;
  private final OutsidePort port;
  private final Lifeline lifeline = new Lifeline(System.nanoTime());

  /** The newest comes last. Earlier ones still have timers and requests under way for a while. */
  private final List<ActorSystem<?>> systems = new ArrayList<>();

  private Optional<Renewal> renewal = Optional.empty();
  private boolean renewing;
  private boolean closed;

  private Outside(Entrances entrances, Config config, Security security, GatewaySettings settings) {
    this.entrances = entrances;
    this.config = config;
    this.security = security;
    this.settings = settings;
    ActorSystem<?> first = start(entrances.inTurn(DirectoryView.EMPTY));
    systems.add(first);
    this.port =
        new OutsidePort(
            first,
            link(first),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout());
  }

  /**
   * Finds a node.
   *
   * @param addresses of nodes, with commas between them
   * @throws FsException EIO where none of them answers within 10 s, EACCES for a key that cannot be
   *     used
   */
  static Outside connect(String addresses, Config config, GatewaySettings settings) {
    Entrances entrances = new Entrances(addresses);
    if (entrances.inTurn(DirectoryView.EMPTY).stream()
        .allMatch(node -> ClusterNode.socket(node).isUnresolved())) {
      throw new FsException(
          Errno.EIO, "no node answers at " + entrances.told() + ": the name has no address");
    }
    Config keyed = LocalNodes.complete(config, entrances.inTurn(DirectoryView.EMPTY));
    Outside outside = new Outside(entrances, keyed, security(keyed), settings);
    boolean connected = false;
    try {
      // The node that serves the directory may die with the question; another one follows soon.
      FirstAnswer.await(outside.port::refresh, HEAD_START, CONNECT_LIMIT);
      outside.keepKeyFresh();
      connected = true;
      return outside;
    } catch (ExecutionException | TimeoutException e) {
      // A node that was started at the same moment has left its key only now.
      Config later = LocalNodes.complete(keyed, entrances.inTurn(DirectoryView.EMPTY));
      if (KeyFile.of(keyed).isEmpty() && KeyFile.of(later).isPresent()) {
        return connect(addresses, later, settings);
      }
      throw new FsException(Errno.EIO, outside.whyNot());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FsException(Errno.EINTR, "interrupted while connecting to " + addresses);
    } finally {
      if (!connected) {
        outside.system().terminate();
      }
    }
  }

  private static Security security(Config config) {
    try {
      Security security = LocalNodes.security(config);
      if (security.key().isPresent() && security.mode().takesPlain()) {
        LOG.warn(
            "security={} event=open-to-all hint=\"this client takes connections without a key\"",
            security);
      }
      return security;
    } catch (IOException e) {
      throw new FsException(Errno.EACCES, String.valueOf(e.getMessage()));
    }
  }

  /** That of a node on this machine is that node's to renew. */
  private synchronized void keepKeyFresh() {
    renewal =
        KeyFile.of(config)
            .filter(file -> security.key().isPresent())
            .map(
                file ->
                    Renewal.start(
                        security,
                        file,
                        bearer ->
                            bearer.isClient()
                                ? Offices.renew(port.view(), security)
                                : Optional.empty()));
  }

  OutsidePort port() {
    return port;
  }

  /** The one that is of use now. */
  synchronized ActorSystem<?> system() {
    return systems.getLast();
  }

  // ---- one ActorSystem

  /** The machine may have another address than last time, and towards another node. */
  private String host(List<String> towards) {
    return settings.clientHost().equals("auto")
        ? ClusterNode.hostTowards(towards)
        : settings.clientHost();
  }

  private ActorSystem<?> start(List<String> towards) {
    Config outside =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko.actor.provider",
                    "remote",
                    "pekko.remote.artery.canonical.hostname",
                    host(towards),
                    "pekko.remote.artery.canonical.port",
                    0))
            .withFallback(config);
    ActorSystem<SpawnProtocol.Command> system =
        ActorSystem.create(
            SpawnProtocol.create(), ClusterNode.SYSTEM, Artery.setup(outside, security));
    ActorRef<ThisActorSystemQuarantinedEvent> listener =
        system.systemActorOf(
            Behaviors.receiveMessage(
                event -> {
                  refused(system, event);
                  return Behaviors.same();
                }),
            "quarantine",
            Props.empty());
    system
        .eventStream()
        .tell(new EventStream.Subscribe<>(ThisActorSystemQuarantinedEvent.class, listener));
    return system;
  }

  private synchronized void refused(ActorSystem<?> by, ThisActorSystemQuarantinedEvent event) {
    if (by == systems.getLast()) {
      LOG.info("node={} event=does-not-listen-any-more", event.remoteAddress());
      lifeline.refused();
    }
  }

  private GatewayLink link(ActorSystem<?> system) {
    return new GatewayLink(entrances.told(), () -> find(system));
  }

  private record Entrance(String node, ActorRef<RelayCommand> gateway) {}

  /** Whichever node answers; the one that did last has some time to do so. */
  private CompletionStage<ActorRef<RelayCommand>> find(ActorSystem<?> system) {
    return FirstAnswer.of(entrances.inTurn(port.view()), HEAD_START, node -> entrance(system, node))
        .thenApply(
            found -> {
              String before = entrances.last();
              entrances.answered(found.node());
              if (!found.node().equals(before)) {
                LOG.info("gateway={} event=used-instead of={}", found.node(), before);
              }
              return found.gateway();
            });
  }

  private CompletionStage<Entrance> entrance(ActorSystem<?> system, String node) {
    return ClusterNode.systemActor(system, ClusterNode.address(node), GatewayActor.NAME)
        .resolveOne(settings.requestTimeout())
        .thenCombine(
            ClusterIds.ask(system, node),
            (gateway, cluster) -> {
              if (!entrances.isOfCluster(cluster)) {
                LOG.warn("node={} event=is-of-another-cluster", node);
                throw new IllegalStateException(node + " is of another cluster");
              }
              return new Entrance(node, Adapter.toTyped(gateway));
            });
  }

  private String whyNot() {
    String none = "no node answers at " + entrances.told();
    String address = entrances.last();
    InetSocketAddress socket = ClusterNode.socket(address);
    if (socket.isUnresolved()) {
      return none + ": the name has no address";
    }
    return switch (Door.knock(socket).toCompletableFuture().join()) {
      case REFUSED -> none + "; is one running there?";
      case NONE -> none + ": no way leads there";
      case OPENED -> {
        Optional<String> waitsFor = Waiting.ask(system(), address).toCompletableFuture().join();
        Optional<String> refused =
            waitsFor.isPresent()
                ? Optional.empty()
                : Probe.whyRefused(address, security, WITHOUT_KEY);
        yield refused.orElseGet(() -> none + whySilent(waitsFor, host(List.of(address))));
      }
    };
  }

  /**
   * Of a node at whose address somebody listens.
   *
   * @param waitsFor what it has said; empty where it says nothing at all
   * @param client where it would have to connect to
   */
  static String whySilent(Optional<String> waitsFor, String client) {
    return waitsFor
        .map(
            what ->
                what.isEmpty()
                    ? ": the one there does not reach the directory; is a node with role dir"
                        + " running?"
                    : " yet: it waits for " + what)
        .orElseGet(
            () ->
                (", though a process listens there: it may be of another version, or cannot connect"
                        + " back to this client at %s (troupe.gateway.client-host)")
                    .formatted(client));
  }

  // ---- the next one

  /**
   * Called every second or so: learns what is new of the cluster, and finds out whether it listens.
   *
   * @param renewed told when another ActorSystem has taken over
   */
  void tick(Consumer<ActorSystem<?>> renewed) {
    port.refresh().whenComplete((DirectoryView view, Throwable failure) -> heard(failure == null));
    synchronized (this) {
      if (closed || renewing || !lifeline.needsAnother(System.nanoTime())) {
        return;
      }
      lifeline.tries(System.nanoTime());
      renewing = true;
    }
    // It takes a while, and looks names up.
    Thread.ofPlatform().daemon().name("troupe-renewal").start(() -> renew(renewed));
  }

  private synchronized void heard(boolean answered) {
    if (answered) {
      lifeline.heard(System.nanoTime());
    }
  }

  private void renew(Consumer<ActorSystem<?>> renewed) {
    try {
      Optional<String> there =
          entrances.inTurn(port.view()).stream().filter(Outside::listens).findFirst();
      if (there.isPresent()) {
        ActorSystem<?> next = start(List.of(there.get()));
        if (port.moveTo(next, link(next)).toCompletableFuture().join() && takeOver(next)) {
          LOG.info("gateway={} event=connected-anew", entrances.last());
          renewed.accept(next);
        } else {
          next.terminate();
        }
      }
    } catch (RuntimeException e) {
      // It is tried again. The machine may have no address now.
      LOG.warn("gateway={} event=not-connected-anew cause={}", entrances.last(), e.toString());
    } finally {
      synchronized (this) {
        renewing = false;
      }
    }
  }

  private static boolean listens(String node) {
    InetSocketAddress socket = ClusterNode.socket(node);
    return !socket.isUnresolved()
        && Door.knock(socket).toCompletableFuture().join() == Door.Answer.OPENED;
  }

  private synchronized boolean takeOver(ActorSystem<?> next) {
    if (closed) {
      return false;
    }
    ActorSystem<?> former = systems.getLast();
    systems.add(next);
    lifeline.renewed(System.nanoTime());
    // By then all that was asked for and all timers are over, whatever it came to.
    var unused =
        next.scheduler()
            .scheduleOnce(
                settings.volumeTimeout().plus(settings.metadataTimeout()),
                () -> retire(former),
                next.executionContext());
    return true;
  }

  private synchronized void retire(ActorSystem<?> former) {
    systems.remove(former);
    former.terminate();
  }

  @Override
  public void close() {
    List<ActorSystem<?>> all;
    Optional<Renewal> key;
    synchronized (this) {
      key = renewal;
      closed = true;
      port.close();
      all = List.copyOf(systems);
    }
    all.forEach(ActorSystem::terminate);
    key.ifPresent(Renewal::close);
    for (ActorSystem<?> system : all) {
      try {
        system.getWhenTerminated().toCompletableFuture().get(10, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (ExecutionException | TimeoutException e) {
        LOG.warn("event=terminate-timeout");
      }
    }
  }
}
