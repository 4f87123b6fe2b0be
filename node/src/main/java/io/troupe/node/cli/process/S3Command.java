package io.troupe.node.cli.process;

import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.keys.S3KeyCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe s3}. */
@Command(
    name = "s3",
    description = "Serve the files of volumes to S3 clients.",
    mixinStandardHelpOptions = true,
    subcommands = {S3KeyCommand.class, S3ServeCommand.class})
public final class S3Command implements Runnable, CommonOptions.Provider {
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
