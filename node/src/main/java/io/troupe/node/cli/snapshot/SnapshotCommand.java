package io.troupe.node.cli.snapshot;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe snapshot}: manages the snapshots of a volume. */
@Command(
    name = "snapshot",
    description =
        "Take, list, compare, restore and schedule snapshots. Every directory of a mount shows them read-only in .snapshots/NAME.",
    mixinStandardHelpOptions = true,
    subcommands = {
      SnapshotCreateCommand.class,
      SnapshotListCommand.class,
      SnapshotRemoveCommand.class,
      SnapshotDiffCommand.class,
      SnapshotRestoreCommand.class,
      SnapshotScheduleCommand.class
    })
public final class SnapshotCommand implements Runnable, CommonOptions.Provider {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public CommonOptions common() {
    return CommonOptions.of(parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
