package io.troupe.node.cli.tree;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import io.troupe.node.cli.snapshot.IntervalConverter;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code troupe trash restore PATH}. */
@Command(
    name = "restore",
    description =
        "Undo the last removal at and below a path, such as an rm -rf. Nothing is overwritten."
            + " Exit status 1 if something could not be restored.",
    mixinStandardHelpOptions = true)
final class TrashRestoreCommand extends AbstractTrashCommand {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--since",
      paramLabel = "AGE",
      converter = IntervalConverter.class,
      description = "restore all that was removed within this time, such as 30min or 2d")
  private @Nullable Duration since;

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "restore PATH under this name, in the same directory")
  private @Nullable String as;

  @Override
  void run(VolumeAdmin volume, TreeArgument target) {
    Optional<Name> newName =
        Optional.ofNullable(as).map(FileNameTextEncoding::encode).map(Name::of);
    if (newName.filter(name -> !name.isValidEntry() || target.names().isEmpty()).isPresent()) {
      throw new ParameterException(
          spec.commandLine(), "--as needs a file name without a slash, and a PATH below the root");
    }
    Optional<TrashRestore.Outcome> outcome;
    try (ProgressBar bar = ProgressBar.start("restoring", "file", json)) {
      TrashRestore restore =
          new TrashRestore(
              volume, walk(volume, target, newName.isPresent()), newName, bar.progress(), problems);
      outcome =
          (since == null ? restore.startOfLastRemoval() : Optional.of(Instant.now().minus(since)))
              .map(restore::run)
              .filter(o -> o.files() + o.directories() + o.older() + problems.count() > 0);
    }
    print(outcome.orElseThrow(() -> new CommandFailedException(nothingFound(volume, target))));
  }

  private void print(TrashRestore.Outcome o) {
    if (json) {
      System.out.println(
          JsonOutput.of(
              Map.of(
                  "since",
                  o.since().toString(),
                  "files",
                  o.files(),
                  "directories",
                  o.directories(),
                  "older",
                  o.older(),
                  "failed",
                  problems.count())));
      return;
    }
    System.out.printf(
        "restored %s and %d %s, removed since %s%n",
        Pluralizer.count(o.files(), "file"),
        o.directories(),
        o.directories() == 1 ? "directory" : "directories",
        TrashListCommand.TIME.format(o.since()));
    if (o.older() > 0) {
      System.out.printf(
          "the trash still has %s there: see troupe trash list, and restore with --since or --as%n",
          Pluralizer.count(o.older(), "earlier removal"));
    }
  }
}
