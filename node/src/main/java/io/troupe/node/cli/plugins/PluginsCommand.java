package io.troupe.node.cli.plugins;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe plugins}. */
@Command(
    name = "plugins",
    description = "List the loaded plug-ins, or check a directory of plug-ins.",
    mixinStandardHelpOptions = true,
    subcommands = {PluginListCommand.class, PluginCheckCommand.class})
public final class PluginsCommand implements Runnable, CommonOptions.Provider {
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
