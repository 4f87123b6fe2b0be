package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.JsonOutput;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe directory list}. */
@Command(
    name = "list",
    description =
        "List the nodes with role dir, which of them is master, and how far each"
            + " replica of the cluster registry has caught up.",
    mixinStandardHelpOptions = true)
final class DirMemberListCommand implements Callable<Integer> {
  @ParentCommand private @Nullable DirMembershipCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(
            cluster, DirMembershipCommand.of(parent).load(ConfigFactory.empty()))) {
      DirServiceMemberReport table = DirServiceMemberReport.of(troupe);
      if (json) {
        System.out.println(JsonOutput.of(table.json()));
      } else {
        System.out.print(table.text());
      }
    }
    return 0;
  }
}
