package io.troupe.node.cli.keys;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe s3 key}. */
@Command(
    name = "key",
    description = "Manage the access keys of S3 clients.",
    mixinStandardHelpOptions = true,
    subcommands = {S3KeyCreateCommand.class, S3KeyListCommand.class, S3KeyRevokeCommand.class})
public final class S3KeyCommand implements Runnable, CommonOptions.Provider {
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
