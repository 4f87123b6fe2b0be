package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.NodeId;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe give-up NODE}. */
@Command(
    name = "give-up",
    description =
        "Say that an offline node is lost for good. Files of which it had the only copy fail with"
            + " EIO; of others new copies are made at once, and nobody waits any more for it to"
            + " delete some.",
    mixinStandardHelpOptions = true)
final class GiveUpCommand implements Callable<Integer> {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(paramLabel = "NODE", description = "uuid, its beginning, or address")
  private String name = "";

  @Override
  public Integer call() throws InterruptedException {
    try (Outside troupe =
        Outside.connectAdmin(cluster, TroupeCommand.of(parent).load(ConfigFactory.empty()))) {
      NodeId node = PartitionName.lost(troupe.await(troupe.admin().status()), name);
      troupe.ask(() -> troupe.admin().giveUpNode(node));
      System.out.println("node " + node + " is given up");
    }
    return 0;
  }
}
