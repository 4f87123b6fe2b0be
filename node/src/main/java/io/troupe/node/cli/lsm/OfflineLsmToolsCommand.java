package io.troupe.node.cli.lsm;

import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code troupe lsm}: inspects and repairs a store that no process has open. */
@Command(
    name = "lsm",
    description =
        "Inspect and repair a stopped node's LSM store, the database that holds its"
            + " metadata and object index.",
    mixinStandardHelpOptions = true,
    subcommands = {
      LsmVerifyCommand.class,
      LsmRepairCommand.class,
      LsmDumpCommand.class,
      LsmStatsCommand.class
    })
public final class OfflineLsmToolsCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  /** The directory argument of every subcommand. */
  static final class StoreDirectoryArgument {
    @Parameters(
        paramLabel = "DIR",
        converter = StoreConverter.class,
        description =
            "directory of the store, or the node's data directory; no process may have it open")
    Path path = Path.of("");
  }

  /**
   * Resolves a node's data directory to the store inside it, so that it is not mistaken for a store
   * that lost its files.
   */
  static final class StoreConverter implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
      Path inner = Path.of(text, "lsm");
      return Files.isDirectory(inner) ? inner : Path.of(text);
    }
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
