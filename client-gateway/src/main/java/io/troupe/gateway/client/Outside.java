package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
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
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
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
final class Outside implements Remote {
  private static final Logger LOG = LoggerFactory.getLogger(Outside.class);

  private final Entrances entrances;
  private final ClientKey key;
  private final GatewaySettings settings;
  private final OutsidePort port;
  private final Lifeline lifeline = new Lifeline(System.nanoTime());

  /** The newest comes last. Earlier ones still have timers and requests under way for a while. */
  private final List<ActorSystem<?>> systems = new ArrayList<>();

  /** Artery answers only under a node's own {@code --host}, which is usually an IP address. */
  private final List<String> aliases;

  private boolean renewing;
  private boolean closed;

  Outside(Entrances entrances, ClientKey key, GatewaySettings settings) {
    this.entrances = entrances;
    this.key = key;
    this.settings = settings;
    List<String> named = entrances.inTurn(DirectoryView.EMPTY);
    this.aliases = named.stream().flatMap(node -> byIpAddress(node).stream()).toList();
    ActorSystem<?> first = start(named);
    systems.add(first);
    this.port =
        new OutsidePort(
            first,
            link(first),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout());
  }

  @Override
  public OutsidePort port() {
    return port;
  }

  @Override
  public synchronized ActorSystem<?> system() {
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
            .withFallback(key.config());
    ActorSystem<SpawnProtocol.Command> system =
        ActorSystem.create(
            SpawnProtocol.create(), ClusterNode.SYSTEM, Artery.setup(outside, key.security()));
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
    List<String> nodes =
        Stream.concat(entrances.inTurn(port.view()).stream(), aliases.stream()).distinct().toList();
    return FirstAnswer.of(nodes, HEAD_START, node -> entrance(system, node))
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

  @Override
  public Diagnosis diagnose() {
    String none = "no node answers at " + entrances.told();
    Optional<String> listening = Remote.firstListening(entrances.inTurn(DirectoryView.EMPTY));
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
      case OPENED -> {
        Optional<String> waitsFor =
            Stream.concat(Stream.of(address), byIpAddress(address).stream())
                .flatMap(node -> Waiting.ask(system(), node).toCompletableFuture().join().stream())
                .findFirst();
        Optional<String> refused =
            waitsFor.isPresent() ? Optional.empty() : key.whyRefused(address);
        yield new Diagnosis(
            refused.orElseGet(() -> none + whySilent(waitsFor, host(List.of(address)))),
            refused.isEmpty() && waitsFor.orElse("").isEmpty());
      }
    };
  }

  /** The same node by its IPv4 address, if {@code node} has a host name that resolves to one. */
  private static Optional<String> byIpAddress(String node) {
    InetSocketAddress socket = ClusterNode.socket(node);
    return socket.getAddress() instanceof Inet4Address ip
        ? Optional.of(ip.getHostAddress() + ":" + socket.getPort()).filter(n -> !n.equals(node))
        : Optional.empty();
  }

  /** A slow start must not count as silence, or the first tick would replace the ActorSystem. */
  @Override
  public void connected() {
    heard(true);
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
                (", though a process listens there: its --host may differ from that address, it"
                        + " may be of another release, or it cannot connect"
                        + " back to this client at %s (troupe.gateway.client-host)")
                    .formatted(client));
  }

  // ---- the next one

  @Override
  public void tick(Consumer<ActorSystem<?>> renewed) {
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
      Optional<String> there = Remote.firstListening(entrances.inTurn(port.view()));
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
    synchronized (this) {
      closed = true;
      port.close();
      all = List.copyOf(systems);
    }
    all.forEach(ActorSystem::terminate);
    key.close();
    all.forEach(Remote::awaitEnd);
  }
}
