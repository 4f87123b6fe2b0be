package io.troupe.gateway.gate;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.time.TickClock;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.relay.SessionNews;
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
final class GuestSessions {
  private static final Logger LOG = LoggerFactory.getLogger(GuestSessions.class);

  static final Duration TICK = Duration.ofSeconds(1);

  /** The same timeout as for other clients. */
  private static final int PATIENCE = 10;

  private static final int MOST_OF_A_KEY = 4_096;
  private static final int MOST_ENDED = 20_000;
  private static final Pattern ADDRESS =
      Pattern.compile(".*/(session-[0-9a-f-]{36})(?:#-?[0-9]+)?");

  private static final class StandIn {
    final String bearer;
    final ActorRef<Object> actor;
    volatile Consumer<SessionNews> tell;
    long heardMillis;

    StandIn(
        ActorSystem<?> system,
        String name,
        String suffix,
        String bearer,
        Consumer<SessionNews> first) {
      this.bearer = bearer;
      this.tell = first;
      this.actor =
          system.systemActorOf(
              Behaviors.receiveMessage(
                  message -> {
                    if (message instanceof SessionEvent event) {
                      tell.accept(new SessionNews(name, event));
                    }
                    return Behaviors.same();
                  }),
              name + suffix,
              Props.empty());
    }
  }

  private record Ended(String bearer, ActorRef<?> actor) {}

  private final ActorSystem<?> system;
  private final TickClock clock;
  private final Map<String, StandIn> living = new HashMap<>();
  private final Map<String, Integer> counts = new HashMap<>();

  /**
   * Kept so that a returning client learns of the expiry, instead of silently getting an empty
   * session.
   */
  private final SequencedMap<String, Ended> ended = new LinkedHashMap<>();

  /** Numbers the actors that replace others, whose names may not be free yet. */
  private long replacements;

  GuestSessions(ActorSystem<?> system, LongSupplier nanoClock) {
    this.system = system;
    this.clock = new TickClock(TICK, nanoClock);
  }

  /** Returns the proxy for a session address in a client's request. */
  synchronized ActorRef<?> at(String address, Bearer guest, Consumer<SessionNews> tell) {
    Matcher m = ADDRESS.matcher(address);
    if (!m.matches()) {
      throw new SerializationException("the actor is not a session");
    }
    String name = m.group(1);
    Ended dead = ended.get(name);
    if (dead != null) {
      // A durable session still has its opens and locks under this actor.
      if (!dead.bearer().equals(guest.id())) {
        throw new SerializationException("the session of another client");
      }
      return dead.actor();
    }
    StandIn known = living.computeIfAbsent(name, n -> begin(n, "", guest, tell));
    if (!heard(known, guest, tell)) {
      throw new SerializationException("the session of another client");
    }
    return known.actor;
  }

  private boolean isAtLimit(Bearer guest) {
    return guest.grant().isPresent() && counts.getOrDefault(guest.id(), 0) >= MOST_OF_A_KEY;
  }

  private StandIn begin(String name, String suffix, Bearer guest, Consumer<SessionNews> tell) {
    if (isAtLimit(guest)) {
      throw new SerializationException("more than " + MOST_OF_A_KEY + " sessions");
    }
    try {
      StandIn fresh = new StandIn(system, name, suffix, guest.id(), tell);
      counts.merge(guest.id(), 1, Integer::sum);
      fresh.heardMillis = clock.millis();
      return fresh;
    } catch (InvalidActorNameException e) {
      throw new SerializationException("the session of another client", e);
    }
  }

  private boolean heard(StandIn session, Bearer guest, Consumer<SessionNews> tell) {
    boolean isOwn = session.bearer.equals(guest.id());
    if (isOwn) {
      session.heardMillis = clock.millis();
      session.tell = tell;
    }
    return isOwn;
  }

  synchronized boolean hasEnded(ActorRef<?> session) {
    return ended.containsKey(session.path().name());
  }

  /** Answers {@link RelayCommand.Stay}. */
  synchronized List<String> stay(RelayCommand.Stay stay, Bearer guest, Consumer<SessionNews> tell) {
    if (stay.areDurable()) {
      stay.sessions().forEach(name -> replaceIfEnded(name, guest, tell));
    }
    stay.sessions().stream()
        .map(living::get)
        .filter(Objects::nonNull)
        .forEach(session -> heard(session, guest, tell));
    stay.ended().stream()
        .filter(name -> living.containsKey(name) && living.get(name).bearer.equals(guest.id()))
        .forEach(this::end);
    return stay.sessions().stream().filter(ended::containsKey).toList();
  }

  private void replaceIfEnded(String name, Bearer guest, Consumer<SessionNews> tell) {
    Ended dead = ended.get(name);
    if (dead != null && dead.bearer().equals(guest.id()) && !isAtLimit(guest)) {
      living.put(name, begin(name, "." + ++replacements, guest, tell));
      ended.remove(name);
    }
  }

  /** Expires silent sessions. Called every second. */
  synchronized void tick() {
    clock.tick();
    long oldest = clock.millis() - PATIENCE * 1_000L;
    living.entrySet().stream()
        .filter(e -> e.getValue().heardMillis < oldest)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::endSilent);
  }

  private void endSilent(String name) {
    LOG.info("actor={} seconds={} event=client-silent", name, PATIENCE);
    end(name);
  }

  private void end(String name) {
    StandIn session = Objects.requireNonNull(living.remove(name));
    counts.computeIfPresent(session.bearer, (bearer, count) -> count == 1 ? null : count - 1);
    Adapter.toClassic(session.actor)
        .tell(PoisonPill.getInstance(), org.apache.pekko.actor.ActorRef.noSender());
    ended.putLast(name, new Ended(session.bearer, session.actor));
    if (ended.size() > MOST_ENDED) {
      ended.pollFirstEntry();
    }
  }
}
