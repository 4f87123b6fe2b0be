package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe partition move|add|remove|replace}. */
abstract class PartitionMembershipChangeCommand extends AbstractMembershipChangeCommand {
  @ParentCommand private @Nullable PartitionAdminCommand parent;

  @Parameters(
      index = "0",
      paramLabel = "VOLUME[/N]",
      converter = PartitionArgument.Converter.class,
      description =
          "the volume and the number of its metadata partition (default: partition 0;"
              + " for troupe partition replace, all partitions on the old node)")
  private PartitionArgument partition = new PartitionArgument("");

  @Override
  CommonOptions common() {
    return PartitionAdminCommand.of(parent);
  }

  /** Returns the partitions to change. {@link #requestedChange} may extend the list. */
  List<PartitionArgument> affectedPartitions() {
    return List.of(new PartitionArgument(partition.volume(), partition.number()));
  }

  PartitionArgument partitionArgument() {
    return partition;
  }

  @Override
  String targetName() {
    List<PartitionArgument> all = affectedPartitions();
    return (all.size() == 1 ? "partition " : "each of the partitions ")
        + all.stream().map(PartitionArgument::toString).collect(Collectors.joining(", "));
  }

  @Override
  void submit(CliConnection troupe, PartitionChange change) throws InterruptedException {
    for (PartitionArgument p : affectedPartitions()) {
      troupe.awaitWithRetry(() -> troupe.client().changePartition(p.volume(), p.number(), change));
    }
  }

  @Override
  State fetchState(CliConnection troupe) throws InterruptedException {
    List<PartitionTableRow> rows =
        PartitionTableRow.of(
                troupe.awaitWithRetry(troupe.client()::clusterView),
                troupe.awaitWithRetry(troupe.client()::partitions))
            .stream()
            .filter(r -> affectedPartitions().contains(r.name()))
            .toList();
    if (rows.size() < affectedPartitions().size()) {
      throw new CommandFailedException(targetName() + " no longer exists");
    }
    return new State(
        rows.stream().map(PartitionTableRow::membership).toList(),
        rows.stream().map(PartitionTableRow::text).collect(Collectors.joining()));
  }

  private abstract static class SingleNodeCommand extends PartitionMembershipChangeCommand {
    @Parameters(
        index = "1",
        paramLabel = "NODE",
        description = "the node's UUID, a prefix of the UUID, or its address")
    String node = "";
  }

  @Command(
      name = "move",
      description =
          "Make a node the master (leader) of a metadata partition. The node must already have a"
              + " replica; no data is moved.",
      mixinStandardHelpOptions = true)
  static final class Move extends SingleNodeCommand {
    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      return RequestedMembershipChange.move(view, node);
    }
  }

  @Command(
      name = "add",
      description = "Add a replica of a metadata partition on a node with role mrc.",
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
          "Remove a node's replica of a metadata partition. The last replica cannot be"
              + " removed.",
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
          "Move a replica of a metadata partition to another node. The old node may be"
              + " offline.",
      mixinStandardHelpOptions = true)
  static final class Replace extends PartitionMembershipChangeCommand {
    @Parameters(
        index = "1",
        paramLabel = "OLD",
        description = "the node to replace: its UUID, a prefix of the UUID, or its address")
    private String old = "";

    @Parameters(
        index = "2",
        paramLabel = "NEW",
        description =
            "a running node with role mrc: its UUID, a prefix of the UUID, or its address")
    private String replacement = "";

    private List<PartitionArgument> affectedPartitions = List.of();

    @Override
    List<PartitionArgument> affectedPartitions() {
      return affectedPartitions;
    }

    @Override
    RequestedMembershipChange requestedChange(ClusterView view) {
      affectedPartitions =
          partitionArgument().isNumbered()
              ? super.affectedPartitions()
              : partitionsOf(PartitionArgument.resolveLostNode(view, old), view);
      return RequestedMembershipChange.replace(view, old, replacement);
    }

    /**
     * Returns all partitions of the volume that the node belongs to, because each needs the lost
     * node replaced.
     */
    private List<PartitionArgument> partitionsOf(NodeId node, ClusterView view) {
      String name = partitionArgument().volume();
      RegisteredVolume volume =
          view.volume(name).orElseThrow(() -> new CommandFailedException("no volume " + name));
      List<PartitionArgument> hosted =
          IntStream.range(0, volume.partitions().size())
              .filter(i -> volume.partitions().get(i).keepers().contains(node))
              .mapToObj(i -> new PartitionArgument(name, i))
              .toList();
      if (hosted.isEmpty()) {
        throw new CommandFailedException(
            "node " + node + " is not a member of any partition of volume " + name);
      }
      return hosted;
    }
  }
}
