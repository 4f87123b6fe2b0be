package io.troupe.node.cli.cluster;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe directory}: shows and changes the members of the DIR. */
@Command(
    name = "directory",
    description =
        "Show and change which nodes replicate the DIR, the registry of nodes and" + " volumes.",
    mixinStandardHelpOptions = true,
    subcommands = {
      DirMemberListCommand.class,
      DirMembershipChangeCommand.Move.class,
      DirMembershipChangeCommand.Add.class,
      DirMembershipChangeCommand.Remove.class,
      DirMembershipChangeCommand.Replace.class
    })
public final class DirMembershipCommand implements Runnable {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable DirMembershipCommand directory) {
    return CommonOptions.of(directory == null ? null : directory.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
