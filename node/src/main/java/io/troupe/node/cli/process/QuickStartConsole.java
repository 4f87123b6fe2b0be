package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.console.ConsoleServer;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.util.List;

/** The console of {@code troupe up}. It runs until the process ends, also if the node restarts. */
final class QuickStartConsole implements ForegroundNode.StartAction {
  private final NodeOptions options;
  private final String address;
  private boolean isRunning;

  QuickStartConsole(NodeOptions options, String address) {
    this.options = options;
    this.address = address.isEmpty() ? ConsoleServer.DEFAULT_ADDRESS : address;
  }

  @Override
  public void run(NodeRuntime node) {
    if (isRunning) {
      return;
    }
    ClusterAddressOptions cluster = new ClusterAddressOptions();
    cluster.node = node.address();
    // The file exists in a secured cluster, and names the administrator's key.
    Config config =
        ConfigFactory.parseFile(options.data().resolve("access.conf").toFile())
            .withFallback(options.config());
    ConsoleServer console =
        ConsoleServer.start(
            address,
            ConsoleServer.randomToken(),
            List.of(),
            cluster.node,
            () -> CliConnection.connectAdmin(cluster, config));
    isRunning = true;
    System.out.printf("The console is at %s%n", console.url());
  }
}
