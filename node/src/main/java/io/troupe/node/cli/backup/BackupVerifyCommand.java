package io.troupe.node.cli.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.maintenance.BackupVerifier;
import io.troupe.backup.repository.Repository;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code troupe backup verify DEST}. */
@Command(
    name = "verify",
    description =
        "Read and check all data of all backups, and list the paths that damage affects. The exit status is 1 if anything is damaged or missing, or if there is no backup.",
    mixinStandardHelpOptions = true)
final class BackupVerifyCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    BackupVerifier.Report report;
    AffectedPathReport paths = new AffectedPathReport(System.out, json);
    try (Destination destination = options.destination(location);
        ProgressBar bar = ProgressBar.start("verifying", "file", json)) {
      report =
          new BackupVerifier(Repository.open(destination, options.password()), bar.progress())
              .run(InstantSource.system(), paths::add);
    }
    if (json) {
      System.out.println(
          paths.toJson(
              Map.of(
                  "backups",
                  report.backups(),
                  "checkedBytes",
                  report.checkedBytes(),
                  "problems",
                  report.problems().stream()
                      .map(p -> Map.of("file", p.file(), "state", state(p), "backups", p.backups()))
                      .toList())));
    } else if (report.problems().isEmpty()) {
      System.out.printf(
          "%s intact, %s checked%n",
          Pluralizer.count(report.backups(), "backup"), ByteSize.format(report.checkedBytes()));
    } else {
      report
          .problems()
          .forEach(
              p ->
                  System.out.printf(
                      "%s is %s; it affects %s%n",
                      p.isUnreadableData() ? "some data of the volume" : p.file(),
                      state(p),
                      p.backups().isEmpty() ? "no backup" : String.join(", ", p.backups())));
    }
    if (!report.problems().isEmpty()) {
      if (report.problems().stream().allMatch(p -> p.backups().isEmpty())) {
        throw new CommandFailedException(
            "%s has only one intact copy of its config; copy that file over %s"
                .formatted(location, report.problems().getFirst().file()));
      }
      throw new CommandFailedException(
          "%d of %s in %s cannot be restored completely; %s"
              .formatted(
                  report.problems().stream().flatMap(p -> p.backups().stream()).distinct().count(),
                  Pluralizer.count(report.backups(), "backup"),
                  location,
                  remedy(report.problems())));
    }
    return 0;
  }

  private static String remedy(List<BackupVerifier.Problem> problems) {
    return problems.stream()
        .filter(p -> !p.isUnreadableData())
        .map(
            p ->
                p.fault()
                    .remedy(
                        "copy the listed files back from a copy of the destination, or make a new backup with troupe backup create --full"))
        .distinct()
        .reduce((first, second) -> first + "; " + second)
        .orElse("repair or delete the listed paths in the volume, and make a new backup");
  }

  private static String state(BackupVerifier.Problem problem) {
    if (problem.isUnreadableData()) {
      return "unreadable";
    }
    return problem.fault().label();
  }
}
