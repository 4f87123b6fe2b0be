package io.troupe.node.cli.cluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.errors.Done;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CliProgressPoller;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.sharding.directory.ReplicationGroupCatalogEntry;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe node replace OLD NEW}. */
@Command(
    name = "replace",
    description =
        "Replace a permanently lost node. NEW takes the place of OLD in the cluster"
            + " registry (DIR) and in all metadata partitions. OLD is decommissioned, its"
            + " data replicas are rebuilt, and its unreplicated files fail with EIO. If the"
            + " command is interrupted, run it again.",
    mixinStandardHelpOptions = true)
public final class NodeReplaceCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(
      names = "--no-wait",
      description = "return as soon as the cluster has recorded the request")
  private boolean noWait;

  @Option(
      names = "--json",
      description = "print the result as JSON, and the progress to standard error")
  private boolean json;

  @Parameters(
      index = "0",
      paramLabel = "OLD",
      description = "the lost node: its UUID, a prefix of the UUID, or its address")
  private String oldName = "";

  @Parameters(
      index = "1",
      paramLabel = "NEW",
      description =
          "a running node with the same roles: its UUID, a prefix of the UUID, or its" + " address")
  private String newName = "";

  @Override
  public Integer call() throws InterruptedException {
    Config config = Objects.requireNonNull(parent).common().load(ConfigFactory.empty());
    try (CliConnection troupe = CliConnection.connect(cluster, config)) {
      ClusterView view = troupe.awaitWithRetry(troupe.admin()::clusterView);
      NodeReplacementStatus start =
          new NodeReplacementStatus(
              view,
              PartitionArgument.resolveReplacedNode(view, oldName),
              PartitionArgument.resolveRunningNode(view, newName));
      Optional<String> refusal = start.refusalReason();
      if (refusal.isPresent()) {
        throw new CommandFailedException(refusal.get());
      }
      request(troupe, start);
      AtomicReference<NodeReplacementStatus> latest = new AtomicReference<>(start);
      AtomicReference<CodedSetsReport> shards = new AtomicReference<>(CodedSetsReport.EMPTY);
      CliProgressPoller.untilDone(
          progress(),
          () -> {
            NodeReplacementStatus now =
                new NodeReplacementStatus(
                    troupe.awaitWithRetry(troupe.admin()::clusterView),
                    start.old(),
                    start.successor());
            latest.set(now);
            CodedSetsReport coding = CodedSetsReport.fetch(troupe, now.view());
            shards.set(coding);
            return new CliProgressPoller.Progress(
                now.progress(troupe.awaitWithRetry(troupe.admin()::partitions))
                    + coding.remainingOn(now.old()).map(text -> "; " + text).orElse(""),
                noWait || (now.pending().isEmpty() && !now.awaitsShards(coding)));
          });
      report(Objects.requireNonNull(latest.get()), Objects.requireNonNull(shards.get()));
    }
    return 0;
  }

  private PrintStream progress() {
    return json ? System.err : System.out;
  }

  private void request(CliConnection troupe, NodeReplacementStatus start)
      throws InterruptedException {
    PartitionChange change = new PartitionChange.Replace(start.old(), start.successor());
    for (ReplicationGroupCatalogEntry group : start.toRequest()) {
      send(
          troupe,
          group.name() + ": replacement requested",
          () ->
              group
                  .log()
                  .map(
                      id ->
                          troupe
                              .admin()
                              .changePartition(
                                  start.view().volume(id.volume()).orElseThrow().name(),
                                  id.number(),
                                  change))
                  .orElseGet(() -> troupe.admin().changeKeepers(change)));
    }
    send(
        troupe,
        "node " + start.old() + " is decommissioned",
        () -> troupe.admin().giveUpNode(start.old()));
  }

  /** Repeats an idempotent request while the DIR pauses for its own membership change. */
  private void send(CliConnection troupe, String done, Supplier<CompletionStage<Done>> request)
      throws InterruptedException {
    CliProgressPoller.untilDone(
        progress(),
        () -> {
          troupe.awaitWithRetry(request);
          return new CliProgressPoller.Progress(done, true);
        });
  }

  private void report(NodeReplacementStatus end, CodedSetsReport coding) {
    List<String> pending =
        Stream.concat(
                end.pending().stream().map(ReplicationGroupCatalogEntry::name),
                end.awaitsShards(coding) ? Stream.of("shards") : Stream.empty())
            .toList();
    List<String> blocked =
        Stream.concat(end.blocked().stream(), end.shardObstacle(coding).stream()).toList();
    if (json) {
      System.out.println(
          JsonOutput.of(
              Map.of(
                  "old",
                  end.old().toString(),
                  "new",
                  end.successor().toString(),
                  "pending",
                  pending,
                  "blocked",
                  blocked)));
    } else {
      blocked.forEach(line -> System.out.println("! " + line));
      System.out.printf(
          "node %s is %s by %s%n",
          end.old(), pending.isEmpty() ? "replaced" : "being replaced", end.successor());
    }
  }
}
