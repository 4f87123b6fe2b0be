package io.troupe.node.cli.backup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CommonOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;

/** {@code troupe backup}: groups the subcommands for backups. */
@Command(
    name = "backup",
    description = "Back up a volume to a directory or an S3 bucket, and restore it.",
    mixinStandardHelpOptions = true,
    subcommands = {
      BackupCreateCommand.class,
      BackupListCommand.class,
      BackupVerifyCommand.class,
      BackupPruneCommand.class,
      BackupRestoreCommand.class,
      BackupPasswordCommand.class
    })
public final class BackupCommand {
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  /** Loads the settings for a subcommand of this command. */
  static Config settings(@Nullable BackupCommand backup) {
    return CommonOptions.of(backup == null ? null : backup.parent).load(ConfigFactory.empty());
  }
}
