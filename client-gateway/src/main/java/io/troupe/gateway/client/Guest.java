package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.ports.GuestLinks;
import io.troupe.gateway.ports.LinkContext;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.NewestView;
import io.troupe.sharding.security.Artery;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way of a client whose key has a grant: by {@link GuestLinks} alone, with an ActorSystem that
 * knows no other. A node gives its sessions up when it has not heard of it for ten seconds, and
 * says so. Thread-safe.
 */
final class Guest implements Remote {
  private static final Logger LOG = LoggerFactory.getLogger(Guest.class);
  private static final Duration STAY = Duration.ofSeconds(1);

  private final Entrances entrances;
  private final ClientKey key;
  private final ActorSystem<?> system;
  private final GuestLinks links;
  private final OutsidePort port;
  private final Map<String, ActorRef<SessionEvent>> sessions = new ConcurrentHashMap<>();

  /** Those that have a successor, or will have one. */
  private final Set<String> givenUp = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean needsOthers = new AtomicBoolean();
  private volatile CompletableFuture<?> farewells = CompletableFuture.completedFuture(true);

  Guest(Entrances entrances, ClientKey key, GatewaySettings settings) {
    this.entrances = entrances;
    this.key = key;
    Config local =
        ConfigFactory.parseMap(Map.of("pekko.actor.provider", "local")).withFallback(key.config());
    this.system =
        ActorSystem.create(
            SpawnProtocol.create(), ClusterNode.SYSTEM, Artery.setup(local, key.security()));
    NewestView view = new NewestView();
    this.links =
        new GuestLinks(
            new LinkContext.OfSystem(system),
            view::get,
            () -> entrances.inTurn(view.get()),
            this::heard);
    this.port =
        new OutsidePort(
            links,
            view,
            key.security().grant(),
            settings.metadataAttempt(),
            settings.requestTimeout(),
            settings.volumeTimeout());
    system
        .scheduler()
        .scheduleWithFixedDelay(
            STAY,
            STAY,
            () -> {
              var unused = stay(List.of());
            },
            system.executionContext());
  }

  private void heard(SessionNews news) {
    ActorRef<SessionEvent> session = sessions.get(news.session());
    if (session != null) {
      session.tell(news.event());
    }
  }

  private CompletableFuture<Void> stay(List<String> ended) {
    return links.stay(
        List.copyOf(sessions.keySet()),
        ended,
        names -> {
          if (givenUp.addAll(names)) {
            needsOthers.set(true);
          }
        });
  }

  @Override
  public void began(ActorRef<SessionEvent> session) {
    sessions.put(session.path().name(), session);
  }

  @Override
  public synchronized void ended(ActorRef<SessionEvent> session) {
    String name = session.path().name();
    sessions.remove(name);
    givenUp.remove(name);
    farewells = CompletableFuture.allOf(farewells, stay(List.of(name)));
  }

  @Override
  public OutsidePort port() {
    return port;
  }

  @Override
  public ActorSystem<?> system() {
    return system;
  }

  @Override
  public Diagnosis diagnose() {
    Optional<String> listening = Remote.firstListening(entrances.inTurn(DirectoryView.EMPTY));
    String silent =
        "no node answers at " + entrances.told() + "; is one running there, and one with role dir?";
    return listening
        .flatMap(key::whyRefused)
        .map(refusal -> new Diagnosis(refusal, false))
        .orElseGet(() -> new Diagnosis(silent, listening.isPresent()));
  }

  @Override
  public void tick(Consumer<ActorSystem<?>> renewed) {
    var unused = port.refresh();
    if (needsOthers.getAndSet(false)) {
      LOG.info(
          "event=connected-anew cause=\"a node has not heard of this client for ten seconds\"");
      givenUp.addAll(sessions.keySet());
      renewed.accept(system);
    }
  }

  /** What was open is free for others at once, where nodes hear of it in time. */
  @Override
  public void close() {
    var unused =
        farewells
            .thenApply(told -> true)
            .completeOnTimeout(false, STAY.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    port.close();
    system.terminate();
    key.close();
    Remote.awaitEnd(system);
  }
}
