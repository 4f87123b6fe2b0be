package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.JsonOutput;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe osd list}. */
@Command(
    name = "list",
    description =
        "List the OSDs with their capacity, load and unreplicated data, and the number of replica"
            + " sets (placement groups) that each belongs to and is master of.",
    mixinStandardHelpOptions = true)
final class OsdListCommand implements Callable<Integer> {
  @ParentCommand private @Nullable OsdAdminCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(
            cluster, OsdAdminCommand.of(parent).load(ConfigFactory.empty()))) {
      List<OsdTableRow> rows =
          OsdTableRow.of(
              troupe.await(troupe.admin().status()), troupe.await(troupe.admin().partitions()));
      if (json) {
        System.out.println(JsonOutput.of(rows.stream().map(OsdTableRow::json).toList()));
      } else {
        System.out.print(OsdTableRow.HEADER);
        rows.forEach(r -> System.out.print(r.text()));
      }
    }
    return 0;
  }
}
