package io.troupe.node.cli.keys;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe key}: lists and revokes keys. */
@Command(
    name = "key",
    description = "List and revoke the keys of a secured cluster.",
    mixinStandardHelpOptions = true,
    subcommands = {
      KeyListCommand.class,
      KeyRevokeCommand.class,
      KeyRevokeCommand.LegacyWithdrawAlias.class
    })
public final class KeyManagementCommand implements Runnable {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable KeyManagementCommand key) {
    return CommonOptions.of(key == null ? null : key.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
