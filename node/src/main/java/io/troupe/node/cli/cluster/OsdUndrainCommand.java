package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.JsonOutput;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe osd undrain}. */
@Command(
    name = "undrain",
    description = "Cancel a drain, so that the OSD receives new data again.",
    mixinStandardHelpOptions = true)
final class OsdUndrainCommand implements Callable<Integer> {
  @ParentCommand private @Nullable OsdAdminCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = "NODE",
      description = "the node's UUID, a prefix of the UUID, or its address")
  private String name = "";

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(
            cluster, OsdAdminCommand.of(parent).load(ConfigFactory.empty()))) {
      NodeId node =
          PartitionArgument.resolveRunningNode(troupe.await(troupe.admin().clusterView()), name);
      troupe.awaitWithRetry(() -> troupe.admin().drainOsd(node, false));
      System.out.println(
          json
              ? JsonOutput.of(Map.of("node", node.toString(), "drains", false))
              : "OSD " + node + " is used again");
    }
    return 0;
  }
}
