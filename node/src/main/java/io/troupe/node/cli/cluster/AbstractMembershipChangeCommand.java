package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CliProgressPoller;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Base class of subcommands that change a group's members or master. The cluster records the
 * request and executes it; the command only waits and prints progress, so interrupting it does not
 * cancel the change.
 */
abstract class AbstractMembershipChangeCommand implements Callable<Integer> {
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  /** The current membership of the affected groups, and its display text. */
  record State(List<GroupMembershipStatus> groups, String text) {}

  abstract CommonOptions common();

  abstract RequestedMembershipChange requestedChange(ClusterView view);

  abstract void submit(CliConnection troupe, PartitionChange change) throws InterruptedException;

  abstract State fetchState(CliConnection troupe) throws InterruptedException;

  /** Returns the display name of the affected groups. */
  abstract String targetName();

  @Override
  public final Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connect(cluster, common().load(ConfigFactory.empty()))) {
      RequestedMembershipChange requestedGroupChange =
          requestedChange(troupe.await(troupe.client().clusterView()));
      submit(troupe, requestedGroupChange.change());
      if (!noWait) {
        CliProgressPoller.untilDone(
            () -> {
              State now = fetchState(troupe);
              return new CliProgressPoller.Progress(
                  now.text(), now.groups().stream().allMatch(requestedGroupChange.isApplied()));
            });
        System.err.println("The requested change is complete");
        System.out.println(targetName() + " is as it was wanted"); // scripts wait for this line
      }
    }
    return 0;
  }
}
