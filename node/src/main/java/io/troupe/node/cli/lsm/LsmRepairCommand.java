package io.troupe.node.cli.lsm;

import io.troupe.lsm.tool.Repair;
import io.troupe.lsm.tool.RepairReport;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code troupe lsm repair DIR}. */
@Command(
    name = "repair",
    description =
        "Repair a damaged store. Keeps all data that can be verified and reports what is"
            + " lost. Replaced files are moved to DIR/quarantine-N; nothing is deleted.",
    exitCodeListHeading = "Exit status:%n",
    exitCodeList = {
      "0:the store is intact",
      "1:the store was repaired (with --dry-run: would be repaired)",
      "2:the store could not be repaired"
    },
    mixinStandardHelpOptions = true)
final class LsmRepairCommand implements Callable<Integer> {
  @Mixin
  private OfflineLsmToolsCommand.StoreDirectoryArgument directory =
      new OfflineLsmToolsCommand.StoreDirectoryArgument();

  @Option(names = "--dry-run", description = "report what would be done without changing anything")
  private boolean dryRun;

  @Option(
      names = "--name",
      paramLabel = "ID=NAME",
      description =
          "name the index (column family) with this id, if the damage has destroyed its" + " name")
  private Map<Integer, String> names = new LinkedHashMap<>();

  @Override
  public Integer call() {
    RepairReport report;
    try {
      report = Repair.run(directory.path, dryRun, names);
    } catch (IOException e) {
      System.err.println("troupe: " + directory.path + " could not be repaired: " + e.getMessage());
      return 2;
    }
    report.losses().forEach(System.out::println);
    RepairDataLossExplainer.explain(report.losses())
        .forEach(what -> System.out.println("MEANS   " + what));
    report.notes().forEach(note -> System.out.println("NOTE    " + note));
    report.steps().forEach(step -> System.out.println((dryRun ? "would   " : "did     ") + step));
    System.out.println(
        directory.path
            + switch (report.outcome()) {
              case WHOLE -> " is whole";
              case PLANNED -> " would be repaired; losses: " + report.losses().size();
              case REPAIRED -> " is repaired; losses: " + report.losses().size();
            });
    return report.outcome() == RepairReport.Outcome.WHOLE ? 0 : 1;
  }
}
