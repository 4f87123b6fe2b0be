package io.troupe.node.cli.plugins;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodePolicies;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe plugins list}. */
@Command(
    name = "list",
    description = "List the plug-ins that each node has loaded, and their faults.",
    mixinStandardHelpOptions = true)
final class PluginListCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.await(troupe.admin().clusterView());
      if (!ClusterFeature.CODES_AND_POLICIES.isEnabled(view)) {
        throw new CommandFailedException(
            "nodes report their plug-ins only once all of them are upgraded; troupe status shows their versions");
      }
      ClusterPolicies policies = troupe.await(troupe.admin().policies());
      List<RegisteredNode> nodes =
          view.services().stream().filter(s -> !s.record().isGivenUp()).toList();
      if (json) {
        System.out.println(
            JsonOutput.of(
                nodes.stream()
                    .map(node -> json(node, policies.node(node.record().node())))
                    .toList()));
      } else {
        print(nodes, policies);
        PluginWarnings.ofDifferences(view, policies)
            .forEach(warning -> System.out.println("! " + warning));
      }
    }
    return 0;
  }

  private static Map<String, Object> json(RegisteredNode node, NodePolicies report) {
    return Map.of(
        "node",
        node.record().node().toString(),
        "address",
        node.record().address(),
        "online",
        node.online(),
        "labels",
        report.labels(),
        "plugins",
        report.plugins().stream().map(PluginTable::json).toList());
  }

  private static void print(List<RegisteredNode> nodes, ClusterPolicies policies) {
    List<List<String>> rows = new ArrayList<>(List.of(row("NODE", PluginTable.HEADER, "STATUS")));
    for (RegisteredNode node : nodes) {
      List<PolicyStatus> plugins = policies.node(node.record().node()).plugins();
      if (plugins.isEmpty()) {
        rows.add(
            row(
                node.record().address(),
                List.of("", "", "", ""),
                node.online() ? "no plug-ins" : "offline"));
      }
      plugins.forEach(
          plugin ->
              rows.add(
                  row(
                      node.record().address(),
                      PluginTable.cells(plugin),
                      node.online() ? plugin.fault().orElse("ok") : "offline")));
    }
    System.out.print(PluginTable.format(rows));
  }

  private static List<String> row(String node, List<String> plugin, String status) {
    return Stream.of(List.of(node), plugin, List.of(status)).flatMap(List::stream).toList();
  }
}
