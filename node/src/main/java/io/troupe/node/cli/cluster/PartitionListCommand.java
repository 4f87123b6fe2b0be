package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe partition list}. */
@Command(
    name = "list",
    description =
        "List the metadata partitions, the nodes that replicate them, and how far"
            + " each replica has caught up.",
    mixinStandardHelpOptions = true)
final class PartitionListCommand implements Callable<Integer> {
  @ParentCommand private @Nullable PartitionAdminCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "VOLUME", arity = "0..1", description = "list only this volume")
  private @Nullable String volume;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(
            cluster, PartitionAdminCommand.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.await(troupe.admin().clusterView());
      if (volume != null && view.volume(volume).isEmpty()) {
        throw new CommandFailedException("no volume " + volume + "; troupe lsvol lists them");
      }
      List<PartitionTableRow> rows =
          PartitionTableRow.of(view, troupe.await(troupe.admin().partitions())).stream()
              .filter(r -> volume == null || r.name().volume().equals(volume))
              .toList();
      if (json) {
        System.out.println(JsonOutput.of(rows.stream().map(PartitionTableRow::json).toList()));
      } else {
        System.out.print(PartitionTableRow.HEADER);
        rows.forEach(r -> System.out.print(r.text()));
      }
    }
    return 0;
  }
}
