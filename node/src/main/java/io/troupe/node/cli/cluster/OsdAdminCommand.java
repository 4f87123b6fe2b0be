package io.troupe.node.cli.cluster;

import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.disks.OsdAddCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe osd}: adds, lists, drains and removes OSDs. */
@Command(
    name = "osd",
    description = "Add, list, drain and remove OSDs.",
    mixinStandardHelpOptions = true,
    subcommands = {
      OsdAddCommand.class,
      OsdListCommand.class,
      OsdDrainCommand.class,
      OsdUndrainCommand.class,
      OsdRemoveCommand.class
    })
public final class OsdAdminCommand implements Runnable, CommonOptions.Provider {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable OsdAdminCommand osd) {
    return CommonOptions.of(osd == null ? null : osd.parent);
  }

  @Override
  public CommonOptions common() {
    return CommonOptions.of(parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
