package io.troupe.node.it;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.ListenPortAvailabilityCheck;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.node.runtime.ShutdownBlocker;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node whose shutdown times out. After an eviction, it restarts in the same process. */
@LongTest
final class IncompleteShutdownTest {
  @TempDir Path dir;

  @Test
  void releasesThePort() throws Exception {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePortFinder.find());
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(
                "troupe.security",
                "none",
                "troupe.node.host",
                address.getAddress().getHostAddress(),
                "troupe.node.port",
                Integer.toString(address.getPort())),
            ConfigFactory.empty());
    NodeRuntime node =
        NodeRuntime.start(
            new NodeOptions(Set.of(Role.DIR), dir, List.of(), config, Optional.empty()));

    try (var _ = new ShutdownBlocker(node)) {
      node.close();

      TestConditionPoller.holds(
          "the port is free",
          Duration.ofMinutes(3),
          () -> ListenPortAvailabilityCheck.isFree(address));
    }
  }
}
