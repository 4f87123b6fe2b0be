package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.CommonOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe directory move|add|remove|replace}. */
abstract class DirMembershipChangeCommand extends AbstractMembershipChangeCommand {
  @ParentCommand private @Nullable DirMembershipCommand parent;

  @Override
  CommonOptions common() {
    return DirMembershipCommand.of(parent);
  }

  @Override
  String targetName() {
    return "the directory";
  }

  @Override
  void submit(CliConnection troupe, PartitionChange change) throws InterruptedException {
    troupe.awaitWithRetry(() -> troupe.client().changeKeepers(change));
  }

  @Override
  State fetchState(CliConnection troupe) throws InterruptedException {
    DirServiceMemberReport table = DirServiceMemberReport.of(troupe);
    return new State(List.of(table.membership()), table.text());
  }

  private abstract static class SingleNodeCommand extends DirMembershipChangeCommand {
    @Parameters(
        paramLabel = "NODE",
        description = "the node's UUID, a prefix of the UUID, or its address")
    String node = "";
  }

  @Command(
      name = "move",
      description =
          "Make a node the master (leader) of the cluster registry (DIR). The node must already"
              + " have a replica; no data is moved.",
      mixinStandardHelpOptions = true)
  static final class Move extends SingleNodeCommand {
    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      return RequestedMembershipChange.move(view, node);
    }
  }

  @Command(
      name = "add",
      description = "Add a replica of the cluster registry (DIR) on a node with role dir.",
      mixinStandardHelpOptions = true)
  static final class Add extends SingleNodeCommand {
    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      return RequestedMembershipChange.add(view, node);
    }
  }

  @Command(
      name = "remove",
      description =
          "Remove a node's replica of the cluster registry (DIR). The last replica"
              + " cannot be removed.",
      mixinStandardHelpOptions = true)
  static final class Remove extends SingleNodeCommand {
    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      return RequestedMembershipChange.remove(view, node);
    }
  }

  @Command(
      name = "replace",
      description =
          "Move a replica of the cluster registry (DIR) to another node. The old node"
              + " may be offline.",
      mixinStandardHelpOptions = true)
  static final class Replace extends DirMembershipChangeCommand {
    @Parameters(
        index = "0",
        paramLabel = "OLD",
        description = "the node to replace: its UUID, a prefix of the UUID, or its address")
    private String old = "";

    @Parameters(
        index = "1",
        paramLabel = "NEW",
        description =
            "a running node with role dir: its UUID, a prefix of the UUID, or its address")
    private String replacement = "";

    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      return RequestedMembershipChange.replace(view, old, replacement);
    }
  }
}
