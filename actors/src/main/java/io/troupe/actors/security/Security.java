package io.troupe.actors.security;

import io.troupe.actors.access.Grant;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the connections of one process are made with: its {@link Mode}, its key of the moment, and
 * who is withdrawn. An ActorSystem has it among its setups. Thread-safe.
 */
public final class Security extends Setup {
  private static final Logger LOG = LoggerFactory.getLogger(Security.class);

  /** Of a process without a key. */
  public static final Security NONE = new Security(Mode.NONE, Optional.empty());

  /**
   * The ALPN protocol with which a trusted client asks at the cluster port for what {@link
   * #tellGuests} has set. Nodes of release 0.2 do not select it.
   */
  public static final String SIGNPOST_PROTOCOL = "troupe-signpost";

  static final String NO_KEY = "a process without a key has tried to connect";

  /** Who is refused tries again each second. */
  private static final long TELL_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Strangers choose the names in them. */
  private static final int MOST_CAUSES = 100;

  private final Mode mode;
  private volatile Optional<Key> key;
  private volatile byte[] signpost = new byte[0];
  private final Set<String> withdrawn = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> told = new HashMap<>();

  private Security(Mode mode, Optional<Key> key) {
    this.mode = mode;
    this.key = key;
  }

  public static Security of(Mode mode, Key key) {
    return mode == Mode.NONE ? NONE : new Security(mode, Optional.of(key));
  }

  public static Security of(ActorSystem<?> system) {
    return system.classicSystem().settings().setup().get(Security.class).orElse(NONE);
  }

  public Mode mode() {
    return mode;
  }

  /** Empty for {@link Mode#NONE}. */
  public Optional<Key> key() {
    return key;
  }

  /** For new connections; those that are there go on. */
  public void use(Key renewed) {
    key = key.map(former -> renewed);
  }

  /** Its connections end with the next thing that either side says. */
  public void withdraw(Bearer bearer) {
    withdrawn.add(bearer.id());
  }

  /** For one connection. */
  public Trust trust() {
    List<X509Certificate> authorities = key.map(Key::authorities).orElse(List.of());
    return new Trust(chain -> authorities, bearer -> withdrawn.contains(bearer.id()));
  }

  /**
   * For one connection; not of {@link Mode#NONE}.
   *
   * @param connects else it is the side that has accepted it
   */
  public SSLEngine engine(boolean connects) {
    return engine(connects, Optional.of(ByteBuffer.wrap(signpost)));
  }

  private GuardedEngine engine(boolean connects, Optional<ByteBuffer> forGuests) {
    Trust trust = trust();
    SSLEngine tls = trust.context(key).createSSLEngine();
    tls.setUseClientMode(connects);
    SSLParameters parameters = Trust.parameters();
    parameters.setNeedClientAuth(true);
    tls.setSSLParameters(parameters);
    return new GuardedEngine(tls, trust, mode, forGuests, this::refused);
  }

  /** For a connection that this process has made. */
  public Wire connecting(Wire.Out out) {
    return mode.speaksTls() ? new EngineWire(engine(true, Optional.empty()), out) : Wire.plain(out);
  }

  /** For one that it has accepted, of a node. */
  public Wire accepting(Wire.Out out) {
    return accepting(out, Optional.of(ByteBuffer.allocate(0)));
  }

  /** The same of anybody: who reads has to ask for {@link Wire#guest}. */
  public Wire acceptingGuests(Wire.Out out) {
    return accepting(out, Optional.empty());
  }

  private Wire accepting(Wire.Out out, Optional<ByteBuffer> forGuests) {
    return mode == Mode.NONE ? Wire.plain(out) : new EngineWire(engine(false, forGuests), out);
  }

  /** What a guest is told from now on that comes to the port of the cluster. */
  public void tellGuests(byte[] bytes) {
    signpost = bytes;
  }

  /** That of this process, where it is a guest of its cluster. */
  public Optional<Grant> grant() {
    return mode.speaksTls() ? key.flatMap(Key::bearer).flatMap(Bearer::grant) : Optional.empty();
  }

  /** Tells of somebody who has said something without TLS. */
  public void refusedPlain() {
    refused(NO_KEY);
  }

  /** Logs it, unless the same was lately. */
  public void refused(String cause) {
    tell("connection-refused", cause);
  }

  /** The same of something that a guest has asked for. */
  public void refusedRequest(String cause) {
    tell("request-refused", cause);
  }

  private synchronized void tell(String event, String cause) {
    long now = System.nanoTime();
    told.values().removeIf(at -> now - at > TELL_AGAIN_NANOS);
    if (told.size() < MOST_CAUSES && told.putIfAbsent(cause, now) == null) {
      LOG.warn("event={} cause=\"{}\"", event, cause);
    }
  }

  @Override
  public String toString() {
    return mode.label();
  }
}
