package io.troupe.node.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe directory}: shows and changes the members of the DIR. */
@Command(
    name = "directory",
    description = "Show and change the members of the DIR, the registry of nodes and volumes.",
    mixinStandardHelpOptions = true,
    subcommands = {
      DirectoryListCommand.class,
      DirectoryChangeCommand.Move.class,
      DirectoryChangeCommand.Add.class,
      DirectoryChangeCommand.Remove.class,
      DirectoryChangeCommand.Replace.class
    })
final class DirectoryCommand implements Runnable {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable DirectoryCommand directory) {
    return TroupeCommand.of(directory == null ? null : directory.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
