package io.troupe.node.cli.kubernetes;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe csi}. */
@Command(
    name = "csi",
    description =
        "Run the parts of the Kubernetes CSI driver. The Helm chart calls these commands.",
    mixinStandardHelpOptions = true,
    subcommands = {CsiControllerCommand.class, CsiNodeCommand.class, CsiBootstrapCommand.class})
public final class CsiCommand implements Runnable, CommonOptions.Provider {
  @Spec private CommandSpec spec = CommandSpec.create();
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }

  @Override
  public CommonOptions common() {
    return CommonOptions.of(parent);
  }
}
