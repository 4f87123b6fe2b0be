package io.troupe.node.cli.session;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe session}: administers the clients of a volume. */
@Command(
    name = "session",
    description =
        "List the clients of a volume with their locks, and evict a client. This needs an unrestricted key.",
    mixinStandardHelpOptions = true,
    subcommands = {SessionListCommand.class, SessionEvictCommand.class})
public final class SessionCommand implements Runnable, CommonOptions.Provider {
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
