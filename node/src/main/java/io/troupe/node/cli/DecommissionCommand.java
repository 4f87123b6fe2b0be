package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.NodeId;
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
sealed class DecommissionCommand implements Callable<Integer> {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(
      paramLabel = "NODE",
      description = "the node's UUID, a prefix of the UUID, or its address")
  private String name = "";

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, TroupeCommand.of(parent).load(ConfigFactory.empty()))) {
      NodeId node = PartitionName.resolveLostNode(troupe.await(troupe.admin().status()), name);
      troupe.awaitWithRetry(() -> troupe.admin().giveUpNode(node));
      System.out.println("node " + node + " is " + outcome());
    }
    return 0;
  }

  String outcome() {
    return "decommissioned";
  }

  /** The name and the output of release 0.2, for existing scripts. */
  @Command(name = "give-up", hidden = true)
  static final class LegacyGiveUpAlias extends DecommissionCommand {
    @Override
    String outcome() {
      return "given up";
    }
  }
}
