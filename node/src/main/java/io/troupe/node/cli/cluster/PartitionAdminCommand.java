package io.troupe.node.cli.cluster;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe partition}: shows and changes which MRCs store a volume's metadata. */
@Command(
    name = "partition",
    description =
        "Show and change which metadata servers (MRCs) store each partition of a"
            + " volume's metadata.",
    mixinStandardHelpOptions = true,
    subcommands = {
      PartitionListCommand.class,
      PartitionMembershipChangeCommand.Move.class,
      PartitionMembershipChangeCommand.Add.class,
      PartitionMembershipChangeCommand.Remove.class,
      PartitionMembershipChangeCommand.Replace.class
    })
public final class PartitionAdminCommand implements Runnable {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable PartitionAdminCommand partition) {
    return CommonOptions.of(partition == null ? null : partition.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
