package io.troupe.node.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("it looks at standard output")
final class OsdUndrainTest {
  @TempDir Path dir;

  private static String run(String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream standard = System.out;
    System.setOut(new PrintStream(out, true, UTF_8));
    try {
      assertThat(TroupeCommand.run(args)).isZero();
      return out.toString(UTF_8);
    } finally {
      System.setOut(standard);
    }
  }

  private static ServiceStatus status(NodeRuntime node) throws Exception {
    return node.client()
        .status()
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS)
        .online(Role.OSD)
        .getFirst();
  }

  @Test
  void cancelsADrainAndIsIdempotent() throws Exception {
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of("troupe.node.port", "0", "troupe.security", "none"),
            ConfigFactory.empty());
    try (NodeRuntime node =
        NodeRuntime.start(
            new NodeOptions(EnumSet.allOf(Role.class), dir, List.of(), config, Optional.empty()))) {
      NodeId osd = status(node).record().node();
      String address = status(node).record().address();
      var unused =
          node.client().drainOsd(osd, true).toCompletableFuture().get(60, TimeUnit.SECONDS);
      assertThat(status(node).drains()).isTrue();

      assertThat(run("osd", "undrain", address, "--json", "--node", address).lines())
          .contains("{\"drains\":false,\"node\":\"" + osd + "\"}");
      assertThat(status(node).drains()).isFalse();
      assertThat(run("osd", "undrain", osd.toString(), "--node", address).lines())
          .contains("OSD " + osd + " is used again");
    }
  }
}
