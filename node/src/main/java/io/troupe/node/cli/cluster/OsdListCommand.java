package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.UsableSpace;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.TrailingColumn;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
      ClusterView view = troupe.await(troupe.admin().clusterView());
      CodedSetsReport coding = CodedSetsReport.fetch(troupe, view);
      List<OsdTableRow> rows =
          OsdTableRow.of(view, troupe.await(troupe.admin().partitions()), coding);
      ClusterPolicies policies = troupe.await(troupe.admin().policies());
      Function<OsdTableRow, List<String>> labels =
          row -> policies.node(row.status().record().node()).labels();
      if (json) {
        System.out.println(
            JsonOutput.of(rows.stream().map(row -> json(row, labels.apply(row))).toList()));
      } else {
        System.out.print(
            TrailingColumn.append(
                Stream.concat(
                        Stream.of(OsdTableRow.header(coding)), rows.stream().map(OsdTableRow::text))
                    .toList(),
                "LABELS",
                rows.stream().map(row -> String.join(",", labels.apply(row))).toList()));
        if (!coding.isEmpty()) {
          System.err.println(freeSpace(view)); // scripts parse standard output as a table
        }
      }
    }
    return 0;
  }

  private static Map<String, Object> json(OsdTableRow row, List<String> labels) {
    Map<String, Object> all = new LinkedHashMap<>(row.json());
    all.put("labels", NodeLabels.byKey(labels));
    return all;
  }

  /** Relates the raw space of the table to the file data that fits with each code. */
  static String freeSpace(ClusterView view) {
    List<Long> free =
        view.online(Role.OSD).stream()
            .filter(s -> !s.drains())
            .map(s -> s.record().freeBytes())
            .toList();
    return "free: "
        + ByteSize.format(free.stream().mapToLong(bytes -> bytes).sum())
        + " raw"
        + view.sets().stream()
            .map(ReplicaSet::redundancy)
            .distinct()
            .sorted(Comparator.comparingInt(Redundancy::number))
            .map(
                r ->
                    ", %s usable with %s"
                        .formatted(
                            ByteSize.format(
                                new UsableSpace(view, PlacementScope.ALL, r, 1).freeBytes()),
                            r))
            .collect(Collectors.joining());
  }
}
