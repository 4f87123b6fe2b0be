package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Duration;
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
      ClusterReport report = ClusterReport.fetch(troupe, survey(troupe));
      System.out.println(json ? JsonOutput.of(report.json()) : report.text());
    }
    return 0;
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

  private static VolumeSurvey survey(CliConnection troupe) throws InterruptedException {
    VolumeSurvey survey = VolumeSurvey.fetch(troupe);
    return survey.with(survey.measureSnapshots(troupe, Duration.ofSeconds(2)));
  }
}
