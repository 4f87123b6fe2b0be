package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.CliProgressPoller;
import io.troupe.node.cli.output.JsonOutput;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * Base class of subcommands that drain or remove an OSD. The cluster records the request and
 * replaces the OSD in its replica sets; the command only waits and prints progress, so interrupting
 * it cancels nothing.
 */
abstract class AbstractOsdEvacuationCommand implements Callable<Integer> {
  @ParentCommand private @Nullable OsdAdminCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = "NODE",
      description = "the node's UUID, a prefix of the UUID, or its address")
  private String name = "";

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  @Option(names = "--json", description = "print progress as one JSON object per line")
  private boolean json;

  /** Resolves the node named on the command line. */
  abstract NodeId resolveNode(ClusterView view, String nodeName);

  /** Submits the request to the cluster, or throws if it is not allowed. */
  abstract void submit(CliConnection troupe, ClusterView view, NodeId node)
      throws InterruptedException;

  /** Whether the status shows no remaining work. */
  boolean isDone(OsdEvacuationStatus now) {
    return now.isDone();
  }

  String progressText(OsdEvacuationStatus now) {
    return now.text();
  }

  /** Returns the final message, or throws if the operator must still act. */
  abstract String finalMessage(OsdEvacuationStatus now);

  @Override
  public final Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connect(cluster, OsdAdminCommand.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.await(troupe.client().clusterView());
      NodeId node = resolveNode(view, name);
      submit(troupe, view, node);
      if (!noWait) {
        AtomicReference<OsdEvacuationStatus> last = new AtomicReference<>();
        CliProgressPoller.untilDone(
            () -> {
              ClusterView latest = troupe.awaitWithRetry(troupe.client()::clusterView);
              OsdEvacuationStatus now =
                  new OsdEvacuationStatus(
                      troupe.awaitWithRetry(troupe.admin()::policies),
                      latest,
                      troupe.awaitWithRetry(troupe.client()::partitions),
                      CodedSetsReport.fetch(troupe, latest),
                      node);
              last.set(now);
              return new CliProgressPoller.Progress(
                  json ? JsonOutput.of(now.json()) : progressText(now), isDone(now));
            });
        String end = finalMessage(Objects.requireNonNull(last.get()));
        if (!json) {
          System.out.println(end);
        }
      }
    }
    return 0;
  }
}
