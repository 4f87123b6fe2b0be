package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs {@code troupe maintenance} on three hosts, which are loopback addresses. */
@LongTest
@Isolated("it looks at standard output")
final class MaintenanceCommandTest {
  @TempDir Path dir;

  private final List<String> seeds = new ArrayList<>();

  private NodeRuntime start(String address) throws Exception {
    String[] parts = address.split(":", 2);
    var config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(
                "troupe.node.host",
                parts[0],
                "troupe.node.port",
                parts[1],
                "troupe.security",
                "none",
                "troupe.directory.replicas",
                "3"),
            ConfigFactory.empty());
    return NodeRuntime.start(
        new NodeOptions(
            EnumSet.allOf(Role.class), dir.resolve(parts[0]), seeds, config, Optional.empty()));
  }

  private String run(int status, String line) {
    var output = new ByteArrayOutputStream();
    PrintStream out = System.out;
    PrintStream err = System.err;
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(System.out);
    try {
      int actual = TroupeCommand.run((line + " --node " + seeds.getFirst()).split(" ", -1));
      assertThat(actual).as(output.toString(UTF_8)).isEqualTo(status);
      return output.toString(UTF_8);
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
  }

  @Test
  void movesAllMastersAndRefusesASecondHost() throws Exception {
    for (int n = 1; n <= 3; n++) {
      seeds.add("127.0.0." + n + ":" + FreePortFinder.find());
    }
    List<NodeRuntime> nodes = new ArrayList<>();
    try (var starting = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var node : seeds.stream().map(s -> starting.submit(() -> start(s))).toList()) {
        nodes.add(node.get(2, TimeUnit.MINUTES));
      }
      var admin = nodes.getFirst().client().admin();
      TestConditionPoller.holds(
          "three OSDs and DIR members",
          Duration.ofMinutes(2),
          () -> {
            ClusterView view = admin.clusterView().toCompletableFuture().join();
            return view.online(Role.OSD).size() == 3
                && view.keepers().filter(k -> k.members().size() == 3).isPresent();
          });
      run(0, "mkvol v --code 2+1 --metadata-replicas 3");
      for (var set : admin.clusterView().toCompletableFuture().join().sets()) {
        TestConditionPoller.holds(
            "the set reports its shards",
            Duration.ofMinutes(2),
            () ->
                admin
                    .stripeHealth(set.number())
                    .handle((health, failure) -> failure == null)
                    .toCompletableFuture()
                    .join());
      }
      NodeId master = admin.keepers().toCompletableFuture().join().master();
      String host =
          admin
              .clusterView()
              .toCompletableFuture()
              .join()
              .service(master)
              .orElseThrow()
              .record()
              .host();
      String other = host.equals("127.0.0.1") ? "127.0.0.2" : "127.0.0.1";

      assertThat(run(0, "maintenance " + host + " --for 4h")).contains(host + " can be stopped");

      assertThat(admin.keepers().toCompletableFuture().join().master()).isNotEqualTo(master);
      assertThat(admin.partitions().toCompletableFuture().join())
          .isNotEmpty()
          .noneMatch(p -> p.master().equals(master));
      assertThat(run(0, "status")).contains(host + " is in maintenance until");
      assertThat(run(0, "maintenance")).contains(host + " is in maintenance until");
      assertThat(run(1, "maintenance " + other + " --for 1h")).contains("quorum", "--force");
      assertThat(run(1, "maintenance " + host + " --for 31d --force")).contains("30 days");
      assertThat(run(1, "maintenance nowhere --for 1h")).contains("no node is on host");
      assertThat(run(2, "maintenance " + host)).contains("--for");
      assertThat(run(0, "maintenance --resume-replacement")).contains("not paused");
      assertThat(run(0, "maintenance " + other + " --for 1h --force"))
          .contains("will be unavailable");
      run(0, "maintenance " + other + " --end");
      assertThat(run(0, "maintenance " + host + " --end --json")).contains("\"hosts\":[]");
    } finally {
      nodes.forEach(NodeRuntime::close);
    }
  }
}
