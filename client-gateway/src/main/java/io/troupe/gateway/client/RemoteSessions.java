package io.troupe.gateway.client;

import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.io.Guarded;
import io.troupe.gateway.ports.NodeLinks;
import io.troupe.gateway.relay.SessionNews;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the nodes' proxies for the sessions of a remote client alive. A node expires them after ten
 * seconds without a heartbeat, and recreates them later. Without durable sessions it reports the
 * expiry instead. Thread-safe.
 */
final class RemoteSessions {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteSessions.class);
  private static final Duration STAY = Duration.ofSeconds(1);

  private final NodeLinks links;
  private final Map<String, ActorRef<SessionEvent>> sessions = new ConcurrentHashMap<>();

  /** The sessions that have been or will be replaced. */
  private final Set<String> givenUp = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean needsOthers = new AtomicBoolean();
  private volatile CompletableFuture<?> farewells = CompletableFuture.completedFuture(true);

  RemoteSessions(ActorSystem<?> system, NodeLinks links) {
    this.links = links;
    links.listen(this::heard);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            STAY,
            STAY,
            () ->
                Guarded.run(
                    "stay",
                    () -> {
                      var unused = stay(List.of());
                    }),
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

  void began(ActorRef<SessionEvent> session) {
    sessions.put(session.path().name(), session);
  }

  synchronized void ended(ActorRef<SessionEvent> session) {
    String name = session.path().name();
    sessions.remove(name);
    givenUp.remove(name);
    farewells = CompletableFuture.allOf(farewells, stay(List.of(name)));
  }

  /** Runs {@code renew} if all sessions have to be replaced. */
  void tick(Runnable renew) {
    if (needsOthers.getAndSet(false)) {
      LOG.info(
          "event=connected-anew cause=\"a node has had no heartbeat from this client for ten seconds\"");
      givenUp.addAll(sessions.keySet());
      renew.run();
    }
  }

  /**
   * Waits briefly for the nodes to learn of the ended sessions, so that their open files are
   * released at once.
   */
  void close() {
    var unused =
        farewells
            .thenApply(told -> true)
            .completeOnTimeout(false, STAY.toMillis(), TimeUnit.MILLISECONDS)
            .join();
  }
}
