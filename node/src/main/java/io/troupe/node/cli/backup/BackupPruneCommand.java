package io.troupe.node.cli.backup;

import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.maintenance.BackupPruner;
import io.troupe.backup.repository.Repository;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code troupe backup prune DEST --keep RULES}. */
@Command(
    name = "prune",
    description =
        "Remove old backups and free their space. The newest backup is always kept. Nothing is deleted if a remaining backup fails its check. Interrupting the command is safe.",
    mixinStandardHelpOptions = true)
final class BackupPruneCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Option(
      names = "--keep",
      paramLabel = "RULES",
      required = true,
      converter = RetentionConverter.class,
      description =
          "backups to keep: 24h,7d,4w keeps the newest one of each of the last 24 hours, 7 days and 4 weeks that have one; other units are min, m and y, and a plain number keeps that many of the newest")
  private @Nullable RetentionPolicy keep;

  @Option(
      names = "--dry-run",
      description = "only run the checks, and list the backups that would be removed")
  private boolean dryRun;

  @Option(
      names = "--force",
      description =
          "prune even if file data of the remaining backups is damaged or missing, or if there is no backup")
  private boolean force;

  @Override
  public Integer call() throws IOException {
    RetentionPolicy policy = Objects.requireNonNull(keep);
    BackupPruner.Outcome outcome;
    try (Destination destination = options.destination(location);
        ProgressBar bar = ProgressBar.start("pruning", "deleted pack", json)) {
      BackupPruner pruner =
          new BackupPruner(Repository.open(destination, options.password()), bar.progress());
      if (dryRun) {
        List<String> names = pruner.expiredNames(policy, force);
        if (json) {
          System.out.println(JsonOutput.of(Map.of("wouldRemove", names)));
        } else {
          names.forEach(name -> System.out.println("would remove " + name));
        }
        return 0;
      }
      outcome = pruner.run(policy, force, InstantSource.system());
    }
    if (json) {
      System.out.println(
          JsonOutput.of(
              Map.of(
                  "removed",
                  outcome.removed(),
                  "kept",
                  outcome.kept(),
                  "repackedPacks",
                  outcome.repackedPacks(),
                  "damagedPacks",
                  outcome.damagedPacks(),
                  "freedBytes",
                  outcome.freedBytes())));
    } else {
      outcome.removed().forEach(name -> System.out.println("removed " + name));
      System.out.printf(
          "%s kept, %s repacked, %s freed%n",
          Pluralizer.count(outcome.kept(), "backup"),
          Pluralizer.count(outcome.repackedPacks(), "pack"),
          ByteSize.format(Math.max(0, outcome.freedBytes())));
    }
    if (!outcome.damagedPacks().isEmpty()) {
      System.err.printf(
          "troupe: left %s with damaged or archived data in place; troupe backup verify lists the affected paths%n",
          Pluralizer.count(outcome.damagedPacks().size(), "pack"));
      return force ? 0 : 1;
    }
    return 0;
  }

  static final class RetentionConverter implements ITypeConverter<RetentionPolicy> {
    @Override
    public RetentionPolicy convert(String text) {
      try {
        return RetentionPolicy.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }
}
