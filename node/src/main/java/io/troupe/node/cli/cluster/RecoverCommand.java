package io.troupe.node.cli.cluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.id.NodeId;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.runtime.QuorumLossRecovery;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.group.ForcedRecoveryVerdict;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe recover --data DIR LOST...}. */
@Command(
    name = "recover",
    description =
        "Restore quorum from one surviving node after most replicas are permanently lost. Stop the"
            + " surviving node, and run this command on its machine. The command recovers the"
            + " cluster registry (DIR), metadata and file data. It first shows what may be lost,"
            + " and asks for confirmation. The lost nodes can never rejoin.",
    mixinStandardHelpOptions = true)
public final class RecoverCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      required = true,
      description = "data directory of the surviving node")
  private Path data = Path.of("");

  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT]",
      description =
          "address of a running node, if the DIR is available (default: read the"
              + " survivor's own replica of the DIR)")
  private @Nullable String node;

  @Option(names = "--dry-run", description = "only show what would be done")
  private boolean dryRun;

  @Option(names = "--yes", description = "do not ask for confirmation")
  private boolean yes;

  @Option(names = "--json", description = "print JSON; requires --yes or --dry-run")
  private boolean json;

  @Parameters(
      paramLabel = "LOST",
      description = "each lost node: its UUID, a prefix of the UUID, or its address")
  private List<String> names = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (json && !yes && !dryRun) {
      throw new CommandFailedException(
          "--json cannot ask for confirmation: add --yes or --dry-run");
    }
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    try (QuorumLossRecovery survivor = QuorumLossRecovery.open(data, config)) {
      ClusterView catalog = catalog(survivor, config);
      Map<NodeId, String> lost = lost(survivor, catalog);
      if (node == null) {
        requireNoLiveDir(survivor.node(), catalog, lost.keySet());
      }
      QuorumLossRecoveryReport report =
          new QuorumLossRecoveryReport(
              catalog, lost, survivor.examine(catalog, lost.keySet()), survivor.wasRepaired());
      if (!json) {
        report.plan().forEach(System.out::println);
      }
      boolean recovers = !dryRun && !report.recoverable().isEmpty();
      if (recovers) {
        confirm();
        survivor.recover(report.recoverable(), lost);
      }
      if (json) {
        System.out.println(JsonOutput.of(report.json(recovers)));
      } else if (recovers) {
        System.out.println(
            "Recovered " + Pluralizer.count(report.recoverable().size(), "group") + ". Next:");
        report.nextSteps().forEach(step -> System.out.println("  - " + step));
      }
      if (report.recoverable().isEmpty() && !report.findings().isEmpty()) {
        throw new CommandFailedException(
            "none of the replication groups that lost their quorum can be recovered on this node;"
                + " nothing was recovered");
      }
    }
    return 0;
  }

  private ClusterView catalog(QuorumLossRecovery survivor, Config config)
      throws InterruptedException {
    if (node == null) {
      return survivor
          .catalog()
          .orElseThrow(
              () ->
                  new CommandFailedException(
                      "this node has no usable replica of the DIR: add --node with the address of"
                          + " a running node, after recovering the DIR if necessary"));
    }
    ClusterAddressOptions cluster = new ClusterAddressOptions();
    cluster.node = node;
    try (CliConnection troupe = CliConnection.connectAdmin(cluster, config)) {
      ClusterView view = troupe.awaitWithRetry(troupe.admin()::clusterView);
      if (view.service(survivor.node()).isEmpty()) {
        throw new CommandFailedException(
            data
                + " does not belong to the cluster at "
                + cluster.node
                + "; check --data and --node");
      }
      return view;
    }
  }

  /**
   * Refuses a possibly outdated catalog, with which a replaced member could recover a group that
   * continues elsewhere.
   */
  private static void requireNoLiveDir(NodeId self, ClusterView catalog, Set<NodeId> lost) {
    if (catalog
        .keepers()
        .filter(k -> ForcedRecoveryVerdict.continuesWithout(self, k, lost))
        .isEmpty()) {
      return;
    }
    throw new CommandFailedException(
        "the DIR has a majority on other nodes, so this node's replica of it may be outdated:"
            + " add --node with the address of a running node");
  }

  private Map<NodeId, String> lost(QuorumLossRecovery survivor, ClusterView catalog) {
    String others =
        catalog.services().stream()
            .map(RegisteredNode::record)
            .filter(r -> !r.node().equals(survivor.node()))
            .map(r -> r.node() + " (" + r.address() + ")")
            .collect(Collectors.joining(", "));
    if (names.isEmpty()) {
      throw new CommandFailedException("name the lost nodes; the other nodes are: " + others);
    }
    Map<NodeId, String> lost = new LinkedHashMap<>(survivor.fenced());
    for (String name : names) {
      NodeId id;
      try {
        id = PartitionArgument.resolveReplacedNode(catalog, name);
      } catch (CommandFailedException e) {
        throw new CommandFailedException(
            "'" + name + "' does not identify one of the nodes " + others, e);
      }
      if (id.equals(survivor.node())) {
        throw new CommandFailedException(
            name + " is the surviving node itself; name only the lost nodes");
      }
      String address = catalog.service(id).orElseThrow().record().address();
      if (lost.put(id, address) == null
          && (catalog.isOnline(id) || mayBeListening(catalog, address))) {
        throw new CommandFailedException(
            "node "
                + address
                + " appears to be running; if it is lost, stop the process at that address"
                + " and try again in a few seconds");
      }
    }
    return lost;
  }

  /** A replacement that has registered at the same address does not count. */
  private static boolean mayBeListening(ClusterView catalog, String address) {
    if (catalog.services().stream()
        .anyMatch(s -> s.online() && s.record().address().equals(address))) {
      return false;
    }
    InetSocketAddress socket = NodeAddresses.socket(address);
    return !socket.isUnresolved()
        && TcpLivenessProbe.probe(socket).toCompletableFuture().join()
            == TcpLivenessProbe.Outcome.OPENED;
  }

  private void confirm() throws IOException {
    if (yes) {
      return;
    }
    System.out.print("This cannot be undone. Type yes to continue: ");
    System.out.flush();
    String answer =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
    if (answer == null || !answer.strip().equals("yes")) {
      throw new CommandFailedException(
          "not confirmed, so nothing was recovered; type yes, or use --yes");
    }
  }
}
