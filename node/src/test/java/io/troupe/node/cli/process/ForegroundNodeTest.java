package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeEvictor;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which failures of a start action end the process. */
@Timeout(300)
final class ForegroundNodeTest {
  @TempDir Path dir;

  private NodeOptions options() {
    Map<String, String> settings =
        Map.of(
            "troupe.node.host",
            "127.0.0.1",
            "troupe.node.port",
            "0",
            "troupe.security",
            "none",
            "troupe.tls.local-nodes",
            dir.resolve("local-nodes").toString());
    return new NodeOptions(
        Set.of(Role.DIR),
        dir.resolve("data"),
        List.of(),
        ConfigurationLoader.load(Optional.empty(), settings, ConfigFactory.empty()),
        Optional.empty());
  }

  @Test
  void outlivesAnEvictionDuringAMountAndAFailedRemount() throws Exception {
    List<NodeRuntime> attempts = new ArrayList<>();
    ForegroundNode.StartAction mount =
        node -> {
          attempts.add(node);
          if (attempts.size() == 1) {
            NodeEvictor.evict(node);
          }
          if (attempts.size() < 3) {
            throw new IOException("no MRC answers");
          }
        };

    // Without mounts, the last action ends the node.
    ForegroundNode.run(
        options(), List.of(List.of(mount), List.of(NodeRuntime::terminateWhenUnmounted)));

    assertThat(attempts).hasSize(3);
    assertThat(attempts.get(1)).isNotSameAs(attempts.get(0)).isSameAs(attempts.get(2));
  }

  @Test
  void aFailingRemountDoesNotHoldUpTheOtherMounts() throws Exception {
    List<String> attempts = new ArrayList<>();
    ForegroundNode.StartAction failing =
        node -> {
          attempts.add("failing");
          if (attempts.size() == 1) {
            NodeEvictor.evict(node);
          }
          if (Collections.frequency(attempts, "failing") < 3) {
            throw new IOException("no such volume");
          }
        };
    ForegroundNode.StartAction healthy = node -> attempts.add("healthy");

    ForegroundNode.run(
        options(),
        List.of(List.of(failing, healthy), List.of(NodeRuntime::terminateWhenUnmounted)));

    assertThat(attempts).containsExactly("failing", "failing", "healthy", "failing");
  }

  @Test
  void aFailedFirstMountEndsTheProcess() {
    IOException failure = new IOException("no volume home");

    assertThatThrownBy(
            () ->
                ForegroundNode.run(
                    options(),
                    List.of(
                        List.of(
                            node -> {
                              throw failure;
                            }))))
        .isSameAs(failure);
  }
}
