package io.troupe.gateway.compat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.gateway.rpc.ClientConnectionDependencies;
import io.troupe.gateway.rpc.ClientToNodeConnection;
import io.troupe.gateway.rpc.HedgedRequest;
import io.troupe.gateway.rpc.NodeDialer;
import io.troupe.gateway.rpc.SessionEventActor;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.joining.ArteryNodeInfoClient;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a trusted client use nodes of release 0.2, which can track its sessions only over Artery.
 * The session proxies that a newer node would keep live here, in a remote ActorSystem that runs
 * only while such nodes are in use. If that system becomes unusable, its sessions are reported as
 * expired, and the next connection starts another. Thread-safe.
 */
final class LegacyArteryAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(LegacyArteryAdapter.class);

  /** Ticks without an answer: all nodes are upgraded, or they cannot connect back any more. */
  private static final int SILENT_TICKS = 20;

  /** A retired system keeps its proxies until the new sessions have reported their opens. */
  private static final Duration LINGER = Duration.ofMinutes(2);

  private final ClientConnectionDependencies context;
  private final Consumer<SessionEventEnvelope> eventSink;
  private final Set<Generation> running = ConcurrentHashMap.newKeySet();
  private final Set<String> expired = ConcurrentHashMap.newKeySet();
  private boolean closed;

  LegacyArteryAdapter(
      ClientConnectionDependencies context, Consumer<SessionEventEnvelope> eventSink) {
    this.context = context;
    this.eventSink = eventSink;
  }

  /** Blocks for some seconds. */
  ClientToNodeConnection connect(String address) throws IOException {
    Generation generation = current(address);
    // Artery answers only under the node's own --host, which is usually an IP address.
    InetSocketAddress socket = NodeAddresses.socket(address);
    List<String> names =
        socket.getAddress() instanceof Inet4Address ip
            ? List.of(address, ip.getHostAddress() + ":" + socket.getPort())
            : List.of(address);
    try {
      return HedgedRequest.race(
              names,
              Duration.ZERO,
              name ->
                  ArteryNodeInfoClient.ask(generation.system, name)
                      .thenApply(peer -> new LegacyArteryLink(generation, name, peer)))
          .toCompletableFuture()
          .join();
    } catch (CompletionException e) {
      throw new IOException(
          ("it is not a Troupe node, or it runs release 0.2 and either was started with a different --host or cannot connect back"
                  + " to this client at %s (troupe.gateway.client-host)")
              .formatted(host(address)),
          e);
    }
  }

  private String host(String nodeAddress) {
    String host = context.config().getString("troupe.gateway.client-host");
    return host.equals("auto") ? NodeAddresses.localHostFor(List.of(nodeAddress)) : host;
  }

  private synchronized Generation current(String nodeAddress) throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    return running.stream()
        .filter(g -> !g.isRetired())
        .findAny()
        .orElseGet(() -> start(nodeAddress));
  }

  private Generation start(String nodeAddress) {
    LOG.info(
        "node={} event=using-artery cause=\"the node does not accept the current client protocol; trying that of release 0.2\"",
        nodeAddress);
    Config config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko.actor.provider",
                    "remote",
                    "pekko.remote.artery.canonical.hostname",
                    host(nodeAddress),
                    "pekko.remote.artery.canonical.port",
                    0))
            .withFallback(context.config());
    ActorSystem<?> system =
        ActorSystem.create(
            Behaviors.empty(),
            NodeAddresses.SYSTEM,
            ArteryTlsProvider.setup(config, context.security()));
    Generation generation = new Generation(system);
    ActorRef<ThisActorSystemQuarantinedEvent> listener =
        system.systemActorOf(
            Behaviors.receiveMessage(
                event -> {
                  LOG.info(
                      "node={} event=does-not-listen-any-more cause=\"the node has quarantined this client, which will reconnect\"",
                      event.remoteAddress());
                  generation.retire();
                  return Behaviors.same();
                }),
            "quarantine",
            Props.empty());
    system
        .eventStream()
        .tell(new EventStream.Subscribe<>(ThisActorSystemQuarantinedEvent.class, listener));
    running.add(generation);
    system.getWhenTerminated().thenRun(() -> running.remove(generation));
    return generation;
  }

  /** See {@link NodeDialer#updateSessions}. */
  List<String> updateSessions(List<String> sessions, List<String> ended) {
    for (String name : ended) {
      running.forEach(generation -> generation.stop(name));
      expired.remove(name);
    }
    return sessions.stream().filter(expired::contains).toList();
  }

  void tick() {
    for (Generation generation : running) {
      if (generation.silentTicks.incrementAndGet() > SILENT_TICKS) {
        generation.retire();
      }
    }
  }

  synchronized void close() {
    closed = true;
    running.forEach(generation -> ClientConnectionDependencies.terminate(generation.system));
  }

  /** One ActorSystem, with the proxies that nodes watch in it. */
  final class Generation {
    private final ActorSystem<?> system;
    private final Map<String, ActorRef<?>> proxies = new ConcurrentHashMap<>();
    private final AtomicInteger silentTicks = new AtomicInteger();
    private volatile boolean isRetired;

    private Generation(ActorSystem<?> system) {
      this.system = system;
    }

    ActorSystem<?> system() {
      return system;
    }

    boolean isRetired() {
      return isRetired;
    }

    void recordReply() {
      silentTicks.set(0);
    }

    /** The proxy of the session with that actor path. */
    synchronized ActorRef<?> proxy(String path) {
      if (isRetired) {
        throw new SerializationException("the connection is closed");
      }
      return proxies.computeIfAbsent(
          path.replaceAll("^.*/|#.*$", ""),
          name ->
              system.systemActorOf(
                  SessionEventActor.create(
                      event -> eventSink.accept(new SessionEventEnvelope(name, event))),
                  name,
                  Props.empty()));
    }

    private void stop(String session) {
      ActorRef<?> proxy = proxies.remove(session);
      if (proxy != null) {
        proxy.unsafeUpcast().tell(PoisonPill.getInstance());
      }
    }

    synchronized void retire() {
      if (!isRetired) {
        isRetired = true;
        expired.addAll(proxies.keySet());
        context.schedule(proxies.isEmpty() ? Duration.ZERO : LINGER, system::terminate);
      }
    }
  }
}
