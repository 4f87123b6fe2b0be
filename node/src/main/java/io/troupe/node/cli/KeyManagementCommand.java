package io.troupe.node.cli;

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
final class KeyManagementCommand implements Runnable {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable KeyManagementCommand key) {
    return TroupeCommand.of(key == null ? null : key.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
