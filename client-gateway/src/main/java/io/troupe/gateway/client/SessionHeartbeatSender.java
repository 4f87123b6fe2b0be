package io.troupe.gateway.client;

import io.troupe.actors.session.SessionEvent;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.gateway.rpc.ClientRequestRouter;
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
final class SessionHeartbeatSender {
  private static final Logger LOG = LoggerFactory.getLogger(SessionHeartbeatSender.class);
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

  private final ClientRequestRouter links;
  private final Map<String, ActorRef<SessionEvent>> sessions = new ConcurrentHashMap<>();

  /** The sessions that have been or will be replaced. */
  private final Set<String> expired = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean needsNewSessions = new AtomicBoolean();
  private volatile CompletableFuture<?> endNotifications = CompletableFuture.completedFuture(true);

  SessionHeartbeatSender(ActorSystem<?> system, ClientRequestRouter links) {
    this.links = links;
    links.listen(this::onEvent);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            HEARTBEAT_INTERVAL,
            HEARTBEAT_INTERVAL,
            () ->
                BackgroundExceptionHandler.run(
                    "stay",
                    () -> {
                      var unused = sendHeartbeat(List.of());
                    }),
            system.executionContext());
  }

  private void onEvent(SessionEventEnvelope envelope) {
    ActorRef<SessionEvent> session = sessions.get(envelope.session());
    if (session != null) {
      session.tell(envelope.event());
    }
  }

  private CompletableFuture<Void> sendHeartbeat(List<String> ended) {
    return links.sendHeartbeat(
        List.copyOf(sessions.keySet()),
        ended,
        names -> {
          if (expired.addAll(names)) {
            needsNewSessions.set(true);
          }
        });
  }

  void register(ActorRef<SessionEvent> session) {
    sessions.put(session.path().name(), session);
  }

  synchronized void unregister(ActorRef<SessionEvent> session) {
    String name = session.path().name();
    sessions.remove(name);
    expired.remove(name);
    endNotifications = CompletableFuture.allOf(endNotifications, sendHeartbeat(List.of(name)));
  }

  /** Runs {@code renew} if all sessions have to be replaced. */
  void tick(Runnable renew) {
    if (needsNewSessions.getAndSet(false)) {
      LOG.info(
          "event=connected-anew cause=\"a node has had no heartbeat from this client for ten seconds\"");
      expired.addAll(sessions.keySet());
      renew.run();
    }
  }

  /**
   * Waits briefly for the nodes to learn of the ended sessions, so that their open files are
   * released at once.
   */
  void close() {
    var unused =
        endNotifications
            .thenApply(sent -> true)
            .completeOnTimeout(false, HEARTBEAT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
            .join();
  }
}
