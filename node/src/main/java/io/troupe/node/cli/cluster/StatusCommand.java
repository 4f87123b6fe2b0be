package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Build;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.TrailingColumn;
import io.troupe.node.cli.plugins.PluginWarnings;
import io.troupe.sharding.directory.RepairForecast;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe status}. */
@Command(
    name = "status",
    description = "Show the nodes, their roles and capacity, the volumes, and any problems.",
    mixinStandardHelpOptions = true)
public final class StatusCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.await(troupe.admin().clusterView());
      List<PartitionStatus> partitions = troupe.await(troupe.admin().partitions());
      CodedSetsReport coding = CodedSetsReport.fetch(troupe, view);
      ClusterPolicies policies = troupe.await(troupe.admin().policies());
      RepairForecast forecast = new RepairForecast(view, policies, partitions);
      List<String> concerns =
          new ArrayList<>(ClusterHealthWarnings.of(view, forecast, partitions, coding));
      SpaceReport space = new SpaceReport(view, policies, forecast);
      concerns.addAll(space.warnings());
      BalanceReport balance = new BalanceReport(view, partitions);
      SiteReport sites = SiteReport.fetch(troupe, view, policies, partitions, coding);
      MaintenanceReport maintenance = new MaintenanceReport(view);
      concerns.addAll(0, maintenance.lines(Instant.now()));
      concerns.addAll(sites.warnings());
      concerns.addAll(PluginWarnings.of(view, policies));
      concerns.addAll(LostAndFoundWarnings.fetch(troupe, view));
      if (json) {
        System.out.println(
            JsonOutput.of(
                Map.of(
                    "services",
                    view.services().stream()
                        .filter(s -> !s.record().isGivenUp())
                        .map(sites::json)
                        .toList(),
                    "volumes",
                    view.volumes().stream().map(sites::json).toList(),
                    "sites",
                    sites.sitesJson(),
                    "copies",
                    ReplicaSetHealth.of(view, partitions, coding).json(),
                    "coding",
                    coding.json(),
                    "maintenance",
                    maintenance.json(),
                    "balance",
                    balance.json(),
                    "largestDisks",
                    space.json(),
                    "concerns",
                    concerns)));
      } else {
        print(view, policies);
        sites.lines().forEach(System.out::println);
        if (!coding.isEmpty()) {
          System.out.println("erasure codes: " + coding.text());
        }
        balance.line().ifPresent(System.out::println);
        if (!concerns.isEmpty()) {
          System.out.println();
          concerns.forEach(c -> System.out.println("! " + c));
        }
      }
    }
    return 0;
  }

  private static void print(ClusterView view, ClusterPolicies policies) {
    String format = "%-36s  %-7s  %6s  %-21s  %-20s %10s %10s  %s";
    List<RegisteredNode> nodes =
        view.services().stream().filter(s -> !s.record().isGivenUp()).toList();
    List<String> lines = new ArrayList<>();
    lines.add(
        format.formatted(
            "NODE", "STATUS", "SINCE", "ADDRESS", "ROLES", "CAPACITY", "FREE", "VERSION"));
    for (RegisteredNode s : nodes) {
      lines.add(
          format.formatted(
              s.record().node(),
              s.online() ? "online" : "offline",
              since(s),
              s.record().address(),
              String.join(",", s.record().roles().stream().map(Role::label).toList()),
              ByteSize.format(s.record().capacityBytes()),
              ByteSize.format(s.record().freeBytes()),
              s.record().build().map(Build::version).orElse("")));
    }
    System.out.print(
        TrailingColumn.append(
            lines, "SITE", nodes.stream().map(s -> policies.siteOf(s.record().node())).toList()));
    System.out.println();
    System.out.println(
        view.volumes().isEmpty()
            ? "no volumes yet: create one with troupe mkvol"
            : "volumes: "
                + String.join(", ", view.volumes().stream().map(RegisteredVolume::name).toList()));
  }

  /** Returns the node's uptime or the time it has been silent, or an empty string if unknown. */
  private static String since(RegisteredNode s) {
    if (!s.online()) {
      return s.silentMillis() == Long.MAX_VALUE
          ? ""
          : formatDuration(Duration.ofMillis(s.silentMillis()));
    }
    return s.record()
        .build()
        .map(b -> formatDuration(Duration.between(b.started(), Instant.now())))
        .orElse("");
  }

  /** Formats a duration in the largest unit that gives a value of at least two. */
  static String formatDuration(Duration d) {
    if (d.toDays() >= 2) {
      return d.toDays() + "d";
    }
    if (d.toHours() >= 2) {
      return d.toHours() + "h";
    }
    return d.toMinutes() >= 2 ? d.toMinutes() + "m" : Math.max(0, d.toSeconds()) + "s";
  }
}
