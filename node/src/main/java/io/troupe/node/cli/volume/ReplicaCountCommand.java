package io.troupe.node.cli.volume;

import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/**
 * {@code troupe replicas}: changes the number of replicas of file data, and manages read-only
 * replicas.
 */
@Command(
    name = "replicas",
    description = "Change the number of replicas of file data, and manage read-only replicas.",
    mixinStandardHelpOptions = true,
    subcommands = {
      SetReplicaCountCommand.class,
      FillReplicasCommand.class,
      ListReplicasCommand.class,
      UnpinReplicasCommand.class
    })
public final class ReplicaCountCommand implements Runnable {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable ReplicaCountCommand replicas) {
    return CommonOptions.of(replicas == null ? null : replicas.parent);
  }

  @Override
  public void run() {
    spec.commandLine().usage(System.out);
  }
}
