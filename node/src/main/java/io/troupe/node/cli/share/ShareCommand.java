package io.troupe.node.cli.share;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code troupe share}. */
@Command(
    name = "share",
    description = "Share a mounted volume with Windows and macOS.",
    mixinStandardHelpOptions = true,
    subcommands = ShareSmbCommand.class)
public final class ShareCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
