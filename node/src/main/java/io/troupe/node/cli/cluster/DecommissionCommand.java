package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe decommission NODE}. */
@Command(
    name = "decommission",
    description =
        "Declare an offline node permanently lost. Files whose only replica was on it"
            + " fail with EIO. Other files get new replicas immediately, and deletions no"
            + " longer wait for the node.",
    mixinStandardHelpOptions = true)
public sealed class DecommissionCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = "NODE",
      description = "the node's UUID, a prefix of the UUID, or its address")
  private String name = "";

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.await(troupe.admin().clusterView());
      NodeId node = PartitionArgument.resolveLostNode(view, name);
      troupe.awaitWithRetry(() -> troupe.admin().giveUpNode(node));
      System.out.println("node " + node + " is " + outcome());
      shardWarning(CodedSetsReport.fetch(troupe, view), node).ifPresent(System.err::println);
    }
    return 0;
  }

  String outcome() {
    return "decommissioned";
  }

  static Optional<String> shardWarning(CodedSetsReport coding, NodeId node) {
    if (coding.hasNoShardsOn(node)) {
      return Optional.empty();
    }
    return Optional.of(
        coding.mayNeed(node)
            ? "some coded data has too few shards left to be read or rebuilt: see troupe status"
            : "its shards have yet to be rebuilt: stop no other OSD until troupe status reports no"
                + " missing shards");
  }

  /** The name and the output of release 0.2, for existing scripts. */
  @Command(name = "give-up", hidden = true)
  public static final class LegacyGiveUpAlias extends DecommissionCommand {
    @Override
    String outcome() {
      return "given up";
    }
  }
}
