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
 * The TLS state of one process: its {@link Mode}, its current key and the revoked keys. An
 * ActorSystem holds it as a setup. Thread-safe.
 */
public final class Security extends Setup {
  private static final Logger LOG = LoggerFactory.getLogger(Security.class);

  /** The context of a process without a key. */
  public static final Security NONE = new Security(Mode.NONE, Optional.empty());

  /**
   * The ALPN protocol with which a trusted client requests the {@linkplain #tellGuests discovery
   * reply} at the cluster port. Nodes of release 0.2 do not select it.
   */
  public static final String SIGNPOST_PROTOCOL = "troupe-signpost";

  static final String NO_KEY = "a process without a key has tried to connect";

  /** Limits repeated log lines, since a refused peer retries every second. */
  private static final long TELL_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Causes contain names that unauthenticated peers choose, so their number needs a bound. */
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

  /** Uses a renewed key for new connections. Existing connections are unaffected. */
  public void use(Key renewed) {
    key = key.map(former -> renewed);
  }

  /** Revokes a key. Its connections close when either side next sends. */
  public void withdraw(Bearer bearer) {
    withdrawn.add(bearer.id());
  }

  /** Creates the trust manager for one connection. */
  public Trust trust() {
    List<X509Certificate> authorities = key.map(Key::authorities).orElse(List.of());
    return new Trust(chain -> authorities, bearer -> withdrawn.contains(bearer.id()));
  }

  /**
   * Creates the engine for one connection. Not available in {@link Mode#NONE}.
   *
   * @param connects true for the client side, false for the accepting side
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

  /** Creates the transport for an outgoing connection. */
  public Wire connecting(Wire.Out out) {
    return mode.speaksTls() ? new EngineWire(engine(true, Optional.empty()), out) : Wire.plain(out);
  }

  /** Creates the transport for an incoming connection from a trusted peer. */
  public Wire accepting(Wire.Out out) {
    return accepting(out, Optional.of(ByteBuffer.allocate(0)));
  }

  /**
   * Creates the transport for an incoming connection from any peer. The reader must check {@link
   * Wire#guest}.
   */
  public Wire acceptingGuests(Wire.Out out) {
    return accepting(out, Optional.empty());
  }

  private Wire accepting(Wire.Out out, Optional<ByteBuffer> forGuests) {
    return mode == Mode.NONE ? Wire.plain(out) : new EngineWire(engine(false, forGuests), out);
  }

  /** Sets the reply for untrusted clients that connect to the cluster port. */
  public void tellGuests(byte[] bytes) {
    signpost = bytes;
  }

  /** Returns this process's grant, if it is an untrusted client. */
  public Optional<Grant> grant() {
    return mode.speaksTls() ? key.flatMap(Key::bearer).flatMap(Bearer::grant) : Optional.empty();
  }

  /** Logs that a peer tried to connect without TLS. */
  public void refusedPlain() {
    refused(NO_KEY);
  }

  /** Logs a refused connection, unless the same cause was logged recently. */
  public void refused(String cause) {
    tell("connection-refused", cause);
  }

  /** Logs a refused request of an untrusted client, unless the same cause was logged recently. */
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
