package io.troupe.node.cli.keys;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe client}: manages the keys of client machines. */
@Command(
    name = "client",
    description = "Manage the keys of client machines in a secured cluster.",
    mixinStandardHelpOptions = true,
    subcommands = {ClientKeyCreateCommand.class})
public final class ClientKeyCommand implements Runnable {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable ClientKeyCommand client) {
    return CommonOptions.of(client == null ? null : client.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
