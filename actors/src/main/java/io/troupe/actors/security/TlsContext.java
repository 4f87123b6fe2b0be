package io.troupe.actors.security;

import io.troupe.actors.access.ClientKeyPermissions;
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
 * The TLS state of one process: its {@link SecurityMode}, its current key and the revoked keys. An
 * ActorSystem holds it as a setup. Thread-safe.
 */
public final class TlsContext extends Setup {
  private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);

  /** The context of a process without a key. */
  public static final TlsContext NONE = new TlsContext(SecurityMode.NONE, Optional.empty());

  /**
   * The ALPN protocol with which a trusted client requests the {@linkplain #setDiscoveryReply
   * discovery reply} at the cluster port. Nodes of release 0.2 do not select it.
   */
  public static final String DISCOVERY_PROTOCOL = "troupe-signpost";

  static final String NO_KEY =
      "a process without a key has tried to connect to this secured cluster";

  /** Limits repeated log lines, since a refused peer retries every second. */
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Causes contain names that unauthenticated peers choose, so their number needs a bound. */
  private static final int MAX_LOGGED_CAUSES = 100;

  private final SecurityMode mode;
  private volatile Optional<TlsCredentials> key;
  private volatile byte[] discoveryReply = new byte[0];
  private final Set<String> revoked = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> lastLoggedNanos = new HashMap<>();

  private TlsContext(SecurityMode mode, Optional<TlsCredentials> key) {
    this.mode = mode;
    this.key = key;
  }

  public static TlsContext of(SecurityMode mode, TlsCredentials key) {
    return mode == SecurityMode.NONE ? NONE : new TlsContext(mode, Optional.of(key));
  }

  public static TlsContext of(ActorSystem<?> system) {
    return system.classicSystem().settings().setup().get(TlsContext.class).orElse(NONE);
  }

  public SecurityMode mode() {
    return mode;
  }

  /** Empty for {@link SecurityMode#NONE}. */
  public Optional<TlsCredentials> key() {
    return key;
  }

  /** Uses a renewed key for new connections. Existing connections are unaffected. */
  public void replaceKey(TlsCredentials renewed) {
    key = key.map(former -> renewed);
  }

  /** Revokes a key. Its connections close when either side next sends. */
  public void revoke(CertificateSubject certificateSubject) {
    revoked.add(certificateSubject.id());
  }

  public boolean isRevoked(CertificateSubject certificateSubject) {
    return revoked.contains(certificateSubject.id());
  }

  /** Creates the trust manager for one connection. */
  public PeerTrustManager newTrustManager() {
    List<X509Certificate> authorities = key.map(TlsCredentials::authorities).orElse(List.of());
    return new PeerTrustManager(chain -> authorities, this::isRevoked);
  }

  /**
   * Creates the engine for one connection. Not available in {@link SecurityMode#NONE}.
   *
   * @param connects true for the client side, false for the accepting side
   */
  public SSLEngine engine(boolean connects) {
    return engine(connects, Optional.of(ByteBuffer.wrap(discoveryReply)));
  }

  private AuthorizingSslEngine engine(boolean connects, Optional<ByteBuffer> replyToUntrusted) {
    PeerTrustManager trust = newTrustManager();
    SSLEngine tls = trust.context(key).createSSLEngine();
    tls.setUseClientMode(connects);
    SSLParameters parameters = PeerTrustManager.parameters();
    parameters.setNeedClientAuth(true);
    tls.setSSLParameters(parameters);
    return new AuthorizingSslEngine(tls, trust, mode, replyToUntrusted, this::logRefusedConnection);
  }

  /** Creates the transport for an outgoing connection. */
  public ByteStreamTransport connecting(ByteStreamTransport.ByteSink byteSink) {
    return mode.connectsWithTls()
        ? new TlsTransport(engine(true, Optional.empty()), byteSink)
        : ByteStreamTransport.plain(byteSink);
  }

  /** Creates the transport for an incoming connection from a trusted peer. */
  public ByteStreamTransport accepting(ByteStreamTransport.ByteSink byteSink) {
    return accepting(byteSink, Optional.of(ByteBuffer.allocate(0)));
  }

  /**
   * Creates the transport for an incoming connection from any peer. The reader must check {@link
   * ByteStreamTransport#untrustedClient}.
   */
  public ByteStreamTransport acceptingUntrusted(ByteStreamTransport.ByteSink byteSink) {
    return accepting(byteSink, Optional.empty());
  }

  private ByteStreamTransport accepting(
      ByteStreamTransport.ByteSink byteSink, Optional<ByteBuffer> replyToUntrusted) {
    return mode == SecurityMode.NONE
        ? ByteStreamTransport.plain(byteSink)
        : new TlsTransport(engine(false, replyToUntrusted), byteSink);
  }

  /** Sets the reply for untrusted clients that connect to the cluster port. */
  public void setDiscoveryReply(byte[] bytes) {
    discoveryReply = bytes;
  }

  /** Returns this process's grant, if it is an untrusted client. */
  public Optional<ClientKeyPermissions> grant() {
    return untrustedSubject().flatMap(CertificateSubject::grant);
  }

  /** Returns the subject that this process presents, if it is an untrusted client. */
  public Optional<CertificateSubject> untrustedSubject() {
    return mode.connectsWithTls()
        ? key.flatMap(TlsCredentials::subject).filter(subject -> subject.grant().isPresent())
        : Optional.empty();
  }

  /** Logs that a peer tried to connect without TLS. */
  public void logRefusedPlaintext() {
    logRefusedConnection(NO_KEY);
  }

  /** Logs a refused connection, unless the same cause was logged recently. */
  public void logRefusedConnection(String cause) {
    logRateLimited("connection-refused", cause);
  }

  /** Logs a refused request of an untrusted client, unless the same cause was logged recently. */
  public void logRefusedRequest(String cause) {
    logRateLimited("request-refused", cause);
  }

  private synchronized void logRateLimited(String event, String cause) {
    long now = System.nanoTime();
    lastLoggedNanos.values().removeIf(at -> now - at > LOG_INTERVAL_NANOS);
    if (lastLoggedNanos.size() < MAX_LOGGED_CAUSES
        && lastLoggedNanos.putIfAbsent(cause, now) == null) {
      LOG.warn("event={} cause=\"{}\"", event, cause);
    }
  }

  @Override
  public String toString() {
    return mode.label();
  }
}
