package io.troupe.s3;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.s3.store.BufferPool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.server.handler.GracefulHandler;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running S3 gateway. */
public final class S3Gateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Gateway.class);

  static final Duration KEY_IDLE_LIMIT = Duration.ofMinutes(10);

  private static final Duration TICK = Duration.ofMinutes(1);
  private static final Duration HEAD_CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofHours(6);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Twice the limit of S3, for a key of 1,024 percent-encoded bytes in the path and in a copy's
   * source.
   */
  private static final int MAX_HEADER_BYTES = 16 << 10;

  private static final int INPUT_BUFFER_BYTES = 64 << 10;
  private static final String UNSYNCED_MEMORY = "troupe.gateway.unsynced-memory";

  /** The writes that one upload has in flight. */
  private static final long MIN_UNSYNCED_BYTES = 8 << 20;

  private final Server server;
  private final ServerConnector connector;
  private final S3GatewaySettings settings;
  private final KeyConnections connections;
  private final RequestHeadTimeout headTimeout;
  private final ScheduledExecutorService background =
      Executors.newScheduledThreadPool(
          3, Thread.ofPlatform().daemon().name("s3-background").factory());

  private S3Gateway(
      S3GatewaySettings settings,
      KeyConnections connections,
      Optional<ServerCertificate> certificate) {
    this.settings = settings;
    this.connections = connections;
    QueuedThreadPool threads = new QueuedThreadPool(32, 2);
    threads.setName("s3");
    threads.setDaemon(true);
    threads.setVirtualThreadsExecutor(Executors.newVirtualThreadPerTaskExecutor());
    this.server = new Server(threads);
    HttpConnectionFactory http = new HttpConnectionFactory(httpConfiguration());
    this.headTimeout = new RequestHeadTimeout(settings.idleTimeout());
    http.addEventListener(headTimeout);
    this.connector =
        certificate.isPresent()
            ? new ServerConnector(
                server,
                new SslConnectionFactory(certificate.get().factory(), http.getProtocol()),
                http)
            : new ServerConnector(server, http);
    connector.setHost(settings.host());
    connector.setPort(settings.port());
    connector.setIdleTimeout(settings.idleTimeout().toMillis());
    connector.setAcceptQueueSize(settings.maxConnections());
    server.addConnector(connector);
    server.addBean(new NetworkConnectionLimit(settings.maxConnections(), connector));
    server.setErrorHandler(S3Handler::handleError);
    server.setStopTimeout(STOP_TIMEOUT.toMillis());
  }

  private static HttpConfiguration httpConfiguration() {
    HttpConfiguration http = new HttpConfiguration();
    // Keys may contain anything, and signatures cover the exact bytes of paths and headers.
    http.setUriCompliance(UriCompliance.UNSAFE);
    http.setHeaderCacheCaseSensitive(true);
    http.setHeaderCacheSize(0); // most values differ in each request
    http.setRequestHeaderSize(MAX_HEADER_BYTES);
    http.setMaxResponseHeaderSize(2 * MAX_HEADER_BYTES);
    http.setInputBufferSize(INPUT_BUFFER_BYTES);
    http.setSendServerVersion(false);
    SecureRequestCustomizer secure = new SecureRequestCustomizer();
    secure.setSniHostCheck(false);
    http.addCustomizer(secure);
    return http;
  }

  /**
   * Starts a gateway. It connects to the cluster when a key is first used.
   *
   * @param nodes see {@link TroupeClient#connect(String, Config)}
   * @param config has the section {@link S3GatewaySettings#SECTION} and the client's settings
   * @throws IOException if the address or the certificate cannot be used
   */
  public static S3Gateway start(
      String nodes, AccessKeyDirectory keys, Config config, PrometheusRegistry registry)
      throws IOException {
    S3GatewaySettings settings = S3GatewaySettings.of(config.getConfig(S3GatewaySettings.SECTION));
    Optional<ServerCertificate> certificate =
        settings.certificate().isPresent()
            ? Optional.of(new ServerCertificate(settings.certificate().get()))
            : Optional.empty();
    var unused = keys.list(); // reports unreadable keys now
    BufferPool buffers = new BufferPool(Runtime.getRuntime().maxMemory() / 8);
    KeyConnections connections =
        new KeyConnections(
            key -> connect(nodes, keys.troupeKeyFile(key.id()), clientConfig(config, settings)),
            buffers,
            settings.maxActiveKeys());
    S3Gateway gateway = new S3Gateway(settings, connections, certificate);
    gateway.listen(
        () ->
            new S3Handler(
                settings.domain(), keys, connections, new S3Metrics(registry, connections::size)));
    gateway.repeat(HEAD_CHECK_INTERVAL, gateway.headTimeout::closeOverdue);
    gateway.repeat(
        TICK,
        () -> {
          connections.closeIdle(KEY_IDLE_LIMIT);
          buffers.trim();
          certificate.ifPresent(ServerCertificate::reloadIfChanged);
        });
    gateway.repeat(
        MAINTENANCE_INTERVAL, new KeyMaintenance(keys, connections, settings.uploadExpiry())::run);
    return gateway;
  }

  /** Requests must end during an outage, and the keys share the direct memory. */
  private static Config clientConfig(Config config, S3GatewaySettings settings) {
    // A client may take twice its limit, and some headroom.
    long share = Runtime.getRuntime().maxMemory() / 4 / settings.maxActiveKeys();
    Map<String, Object> overrides =
        Map.of(
            TlsKeyFile.AUTHORITIES,
            "",
            TlsKeyFile.PASSWORD,
            "",
            "troupe.gateway.hard",
            false,
            UNSYNCED_MEMORY,
            Math.min(config.getBytes(UNSYNCED_MEMORY), Math.max(share, MIN_UNSYNCED_BYTES)));
    return ConfigFactory.parseMap(overrides).withFallback(config);
  }

  private static TroupeClient connect(String nodes, Path key, Config config) {
    return TroupeClient.connect(
        nodes, config.withValue(TlsKeyFile.KEY, ConfigValueFactory.fromAnyRef(key.toString())));
  }

  /** Binds first, so that a failed start leaves no metrics behind. */
  private void listen(Supplier<S3Handler> handler) throws IOException {
    try {
      connector.open();
      headTimeout.setHandler(handler.get());
      server.setHandler(new GracefulHandler(headTimeout));
      server.start();
    } catch (Exception e) { // all that Jetty declares
      close();
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException(
          "cannot serve S3 on %s:%d: %s; choose another address of this machine"
              .formatted(
                  settings.host(),
                  settings.port(),
                  Objects.requireNonNullElse(cause.getMessage(), "unknown host")),
          e);
    }
  }

  private void repeat(Duration interval, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) { // which would cancel all later runs
            LOG.error("event=s3-internal-error", e);
          }
        };
    var unused =
        background.scheduleWithFixedDelay(
            guarded,
            Math.min(TICK.toMillis(), interval.toMillis()),
            interval.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  /** Returns the URL for clients. */
  public String endpoint() {
    return (settings.certificate().isPresent() ? "https://" : "http://")
        + settings.host()
        + ":"
        + connector.getLocalPort();
  }

  /** Lets the running requests finish for some seconds. */
  @Override
  public void close() {
    background.shutdownNow();
    try {
      server.stop();
    } catch (Exception e) { // all that Jetty declares
      LOG.warn("event=s3-requests-aborted cause=\"{}\"", e.toString());
    }
    connections.close();
  }
}
