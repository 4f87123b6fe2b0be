package io.troupe.node.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe partition}: who keeps the metadata of volumes. */
@Command(
    name = "partition",
    description = "Show and change which MRCs store each volume's metadata.",
    mixinStandardHelpOptions = true,
    subcommands = {
      PartitionListCommand.class,
      PartitionChangeCommand.Move.class,
      PartitionChangeCommand.Add.class,
      PartitionChangeCommand.Remove.class,
      PartitionChangeCommand.Replace.class
    })
final class PartitionCommand implements Runnable {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** The shared options, for a verb below this one. */
  static CommonOptions of(@Nullable PartitionCommand partition) {
    return TroupeCommand.of(partition == null ? null : partition.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
