package io.troupe.node.console;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.gateway.io.ProcessIdentity;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running console. */
public final class ConsoleServer implements AutoCloseable {
  public static final String DEFAULT_ADDRESS = "127.0.0.1:9080";

  private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);
  private static final int MAX_CONNECTIONS = 256;
  private static final int TOKEN_BYTES = 16;

  private final Server server;
  private final String url;

  private ConsoleServer(Server server, String url) {
    this.server = server;
    this.url = url;
  }

  public static String randomToken() {
    byte[] token = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(token);
    return HexFormat.of().formatHex(token);
  }

  /**
   * Starts a console, whether or not the cluster answers.
   *
   * @param address {@code HOST:PORT}; port 0 selects a free port
   * @param allowedHosts the names under which browsers reach it, besides this machine's
   * @param nodes the cluster's addresses, for the commands that the page shows
   */
  public static ConsoleServer start(
      String address,
      String token,
      List<String> allowedHosts,
      String nodes,
      Supplier<CliConnection> connect) {
    ClusterMonitor monitor = ClusterMonitor.start(connect);
    try {
      ConsoleServer console =
          serve(
              address,
              token,
              allowedHosts,
              () -> {
                Map<String, Object> state = monitor.state();
                state.put("nodes", nodes);
                return state;
              });
      console.server.addEventListener(
          new LifeCycle.Listener() {
            @Override
            public void lifeCycleStopped(LifeCycle stopped) {
              monitor.close();
            }
          });
      return console;
    } catch (CommandFailedException e) {
      monitor.close();
      throw e;
    }
  }

  /** Serves the page with the given source of its state. */
  public static ConsoleServer serve(
      String address,
      String token,
      List<String> allowedHosts,
      Supplier<Map<String, Object>> state) {
    Matcher parts = Pattern.compile("(.+):([0-9]{1,5})").matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 0xffff) {
      throw new CommandFailedException(
          "the console's address must be HOST:PORT, such as %s, not %s"
              .formatted(DEFAULT_ADDRESS, FileNameTextEncoding.quote(address)));
    }
    String host = parts.group(1);
    QueuedThreadPool threads = new QueuedThreadPool(8, 1);
    threads.setName("console");
    threads.setDaemon(true);
    Server server = new Server(threads);
    HttpConfiguration http = new HttpConfiguration();
    http.setSendServerVersion(false);
    ServerConnector connector = new ServerConnector(server, 1, 1, new HttpConnectionFactory(http));
    connector.setHost(host);
    connector.setPort(Integer.parseInt(parts.group(2)));
    server.addConnector(connector);
    server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, connector));
    Set<String> hostNames =
        Stream.concat(
                Stream.of("localhost", host, ProcessIdentity.HOST_NAME), allowedHosts.stream())
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toSet());
    server.setHandler(new ConsoleHandler(token, hostNames, state));
    try {
      server.start();
    } catch (Exception e) { // Jetty declares no narrower type
      stop(server);
      throw new CommandFailedException(
          "the console cannot listen on %s: %s; choose another address"
              .formatted(address, Objects.requireNonNullElse(e.getCause(), e).getMessage()),
          e);
    }
    String shown = host.equals("0.0.0.0") || host.equals("[::]") ? ProcessIdentity.HOST_NAME : host;
    return new ConsoleServer(
        server, "http://%s:%d/%s/".formatted(shown, connector.getLocalPort(), token));
  }

  /** Returns the page's address, which includes the token. */
  public String url() {
    return url;
  }

  private static void stop(Server server) {
    try {
      server.stop();
    } catch (Exception e) {
      LOG.warn("event=console-not-stopped", e);
    }
  }

  @Override
  public void close() {
    stop(server);
  }
}
