package io.troupe.node.cli.tree;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe trash}. */
@Command(
    name = "trash",
    description =
        "List, restore and purge removed files. Turn the trash on with troupe chvol --trash.",
    mixinStandardHelpOptions = true,
    subcommands = {TrashListCommand.class, TrashRestoreCommand.class, TrashEmptyCommand.class})
public final class TrashCommand implements Runnable, CommonOptions.Provider {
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
