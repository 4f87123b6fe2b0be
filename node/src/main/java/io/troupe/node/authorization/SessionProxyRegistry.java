package io.troupe.node.authorization;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.time.StallExcludingClock;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.actor.InvalidActorNameException;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a proxy actor of the same name for each session of a remote client, which nodes can neither
 * watch nor address directly. The proxy lives while the client sends heartbeats, so a client must
 * contact the serving node itself. A durable session outlives its proxy, and attaches to the next
 * one. Thread-safe.
 */
final class SessionProxyRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(SessionProxyRegistry.class);

  static final Duration TICK = Duration.ofSeconds(1);

  /** The same timeout as for other clients. */
  private static final int TIMEOUT_SECONDS = 10;

  private static final int MAX_SESSIONS_PER_KEY = 4_096;
  private static final int MAX_ENDED = 20_000;
  private static final Pattern LAST_SEGMENT =
      Pattern.compile("/(session-[0-9a-f-]{36})(?:#-?[0-9]+)?");

  private static final class SessionProxy {
    final String keyId;
    final ActorRef<Object> actor;
    volatile Consumer<SessionEventEnvelope> eventSink;
    long lastSeenMillis;

    SessionProxy(
        ActorSystem<?> system,
        String name,
        String suffix,
        String keyId,
        Consumer<SessionEventEnvelope> first) {
      this.keyId = keyId;
      this.eventSink = first;
      this.actor =
          system.systemActorOf(
              Behaviors.receiveMessage(
                  message -> {
                    if (message instanceof SessionEvent event) {
                      eventSink.accept(new SessionEventEnvelope(name, event));
                    }
                    return Behaviors.same();
                  }),
              name + suffix,
              Props.empty());
    }
  }

  private record EndedSession(String keyId, ActorRef<?> actor) {}

  private final ActorSystem<?> system;
  private final StallExcludingClock clock;
  private final Map<String, SessionProxy> active = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /**
   * Kept so that a returning client learns of the expiry, instead of silently getting an empty
   * session.
   */
  private final SequencedMap<String, EndedSession> ended = new LinkedHashMap<>();

  /** Numbers the actors that replace others, whose names may not be free yet. */
  private long replacements;

  SessionProxyRegistry(ActorSystem<?> system, LongSupplier nanoClock) {
    this.system = system;
    this.clock = new StallExcludingClock(TICK, nanoClock);
  }

  /** Returns the proxy for a session address in a client's request. */
  synchronized ActorRef<?> resolve(
      String address, CertificateSubject client, Consumer<SessionEventEnvelope> eventSink) {
    Matcher m = LAST_SEGMENT.matcher(address.substring(Math.max(0, address.lastIndexOf('/'))));
    if (!m.matches()) {
      throw new SerializationException("the request names an actor that is not a client session");
    }
    String name = m.group(1);
    EndedSession dead = ended.get(name);
    if (dead != null) {
      // A durable session still has its opens and locks under this actor.
      if (!dead.keyId().equals(client.id())) {
        throw new SerializationException("the request names the session of another client");
      }
      return dead.actor();
    }
    SessionProxy existing =
        active.computeIfAbsent(name, n -> createProxy(n, "", client, eventSink));
    if (!refreshIfOwner(existing, client, eventSink)) {
      throw new SerializationException("the request names the session of another client");
    }
    return existing.actor;
  }

  private boolean isAtLimit(CertificateSubject client) {
    return client.grant().isPresent()
        && counts.getOrDefault(client.id(), 0) >= MAX_SESSIONS_PER_KEY;
  }

  private SessionProxy createProxy(
      String name,
      String suffix,
      CertificateSubject client,
      Consumer<SessionEventEnvelope> eventSink) {
    if (isAtLimit(client)) {
      throw new SerializationException(
          "one client key cannot have more than " + MAX_SESSIONS_PER_KEY + " sessions on a node");
    }
    try {
      SessionProxy fresh = new SessionProxy(system, name, suffix, client.id(), eventSink);
      counts.merge(client.id(), 1, Integer::sum);
      fresh.lastSeenMillis = clock.millis();
      return fresh;
    } catch (InvalidActorNameException e) {
      throw new SerializationException("the request names the session of another client", e);
    }
  }

  private boolean refreshIfOwner(
      SessionProxy session, CertificateSubject client, Consumer<SessionEventEnvelope> eventSink) {
    boolean isOwn = session.keyId.equals(client.id());
    if (isOwn) {
      session.lastSeenMillis = clock.millis();
      session.eventSink = eventSink;
    }
    return isOwn;
  }

  synchronized boolean hasEnded(ActorRef<?> session) {
    return ended.containsKey(session.path().name());
  }

  /** Answers {@link ClientRequestEnvelope.Stay}. */
  synchronized List<String> onHeartbeat(
      ClientRequestEnvelope.Stay heartbeat,
      CertificateSubject client,
      Consumer<SessionEventEnvelope> eventSink) {
    if (heartbeat.areDurable()) {
      heartbeat.sessions().forEach(name -> replaceIfEnded(name, client, eventSink));
    }
    heartbeat.sessions().stream()
        .map(active::get)
        .filter(Objects::nonNull)
        .forEach(session -> refreshIfOwner(session, client, eventSink));
    heartbeat.ended().stream()
        .filter(name -> active.containsKey(name) && active.get(name).keyId.equals(client.id()))
        .forEach(this::end);
    return heartbeat.sessions().stream().filter(ended::containsKey).toList();
  }

  private void replaceIfEnded(
      String name, CertificateSubject client, Consumer<SessionEventEnvelope> eventSink) {
    EndedSession dead = ended.get(name);
    if (dead != null && dead.keyId().equals(client.id()) && !isAtLimit(client)) {
      active.put(name, createProxy(name, "." + ++replacements, client, eventSink));
      ended.remove(name);
    }
  }

  /** Expires silent sessions. Called every second. */
  synchronized void tick() {
    clock.tick();
    long oldest = clock.millis() - TIMEOUT_SECONDS * 1_000L;
    active.entrySet().stream()
        .filter(e -> e.getValue().lastSeenMillis < oldest)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::expire);
  }

  private void expire(String name) {
    LOG.info(
        "actor={} seconds={} event=client-silent cause=\"no heartbeat from the client\"",
        name,
        TIMEOUT_SECONDS);
    end(name);
  }

  private void end(String name) {
    SessionProxy session = Objects.requireNonNull(active.remove(name));
    counts.computeIfPresent(session.keyId, (keyId, count) -> count == 1 ? null : count - 1);
    Adapter.toClassic(session.actor)
        .tell(PoisonPill.getInstance(), org.apache.pekko.actor.ActorRef.noSender());
    ended.putLast(name, new EndedSession(session.keyId, session.actor));
    if (ended.size() > MAX_ENDED) {
      ended.pollFirstEntry();
    }
  }
}
