package io.troupe.node.cli;

import io.troupe.node.cli.backup.BackupCommand;
import io.troupe.node.cli.cluster.DecommissionCommand;
import io.troupe.node.cli.cluster.DirMembershipCommand;
import io.troupe.node.cli.cluster.MaintenanceCommand;
import io.troupe.node.cli.cluster.OsdAdminCommand;
import io.troupe.node.cli.cluster.PartitionAdminCommand;
import io.troupe.node.cli.cluster.RecoverCommand;
import io.troupe.node.cli.cluster.StatusCommand;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.keys.ClientKeyCommand;
import io.troupe.node.cli.keys.CreateJoinTokenCommand;
import io.troupe.node.cli.keys.KeyManagementCommand;
import io.troupe.node.cli.keys.LoginCommand;
import io.troupe.node.cli.kubernetes.CsiCommand;
import io.troupe.node.cli.lsm.OfflineLsmToolsCommand;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.plugins.PluginsCommand;
import io.troupe.node.cli.process.ConsoleCommand;
import io.troupe.node.cli.process.DoctorCommand;
import io.troupe.node.cli.process.MountCommand;
import io.troupe.node.cli.process.RemountCommand;
import io.troupe.node.cli.process.RunNodeCommand;
import io.troupe.node.cli.process.S3Command;
import io.troupe.node.cli.process.SingleNodeUpCommand;
import io.troupe.node.cli.process.TokenFileArgumentExpander;
import io.troupe.node.cli.process.UnmountCommand;
import io.troupe.node.cli.session.SessionCommand;
import io.troupe.node.cli.share.ShareCommand;
import io.troupe.node.cli.snapshot.SnapshotCommand;
import io.troupe.node.cli.top.TopCommand;
import io.troupe.node.cli.tree.DiskUsageCommand;
import io.troupe.node.cli.tree.TrashCommand;
import io.troupe.node.cli.volume.ChangeVolumeCommand;
import io.troupe.node.cli.volume.CodeVolumeCommand;
import io.troupe.node.cli.volume.FileInfoCommand;
import io.troupe.node.cli.volume.ListVolumesCommand;
import io.troupe.node.cli.volume.MakeVolumeCommand;
import io.troupe.node.cli.volume.PrintAuditLogCommand;
import io.troupe.node.cli.volume.QuotaListCommand;
import io.troupe.node.cli.volume.RemoveVolumeCommand;
import io.troupe.node.cli.volume.ReplicaCountCommand;
import io.troupe.node.cli.volume.ScrubCommand;
import io.troupe.node.cli.volume.WatchDirectoryCommand;
import io.troupe.node.config.ConfigSpellingNormalizer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.LoggerFactory;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The root {@code troupe} command. Exit codes: 0 for success, 1 for a failure (explained in one
 * line on standard error), 2 for a usage error.
 */
@Command(
    name = "troupe",
    description = "A distributed POSIX file system made of actors.",
    mixinStandardHelpOptions = true,
    versionProvider = JarManifestVersionProvider.class,
    subcommandsRepeatable = false,
    footer = {"", "To get started: troupe up --mount DIR"},
    subcommands = {
      SingleNodeUpCommand.class,
      RunNodeCommand.class,
      MakeVolumeCommand.class,
      ListVolumesCommand.class,
      ChangeVolumeCommand.class,
      RemoveVolumeCommand.class,
      MountCommand.class,
      UnmountCommand.class,
      RemountCommand.class,
      ShareCommand.class,
      S3Command.class,
      CsiCommand.class,
      WatchDirectoryCommand.class,
      BackupCommand.class,
      FileInfoCommand.class,
      ScrubCommand.class,
      PartitionAdminCommand.class,
      ReplicaCountCommand.class,
      CodeVolumeCommand.class,
      SnapshotCommand.class,
      TrashCommand.class,
      DiskUsageCommand.class,
      DirMembershipCommand.class,
      OsdAdminCommand.class,
      MaintenanceCommand.class,
      DecommissionCommand.class,
      DecommissionCommand.LegacyGiveUpAlias.class,
      RecoverCommand.class,
      CreateJoinTokenCommand.class,
      LoginCommand.class,
      ClientKeyCommand.class,
      KeyManagementCommand.class,
      QuotaListCommand.class,
      SessionCommand.class,
      PrintAuditLogCommand.class,
      PluginsCommand.class,
      StatusCommand.class,
      TopCommand.class,
      ConsoleCommand.class,
      DoctorCommand.class,
      ShowConfigCommand.class,
      OfflineLsmToolsCommand.class,
      AutoComplete.GenerateCompletion.class,
      CommandLine.HelpCommand.class
    })
public final class TroupeCommand implements Runnable, CommonOptions.Provider {
  @Mixin private final CommonOptions common = new CommonOptions();

  private TroupeCommand() {}

  @Override
  public CommonOptions common() {
    return common;
  }

  /** Parses and executes a command line, and returns the exit code. */
  public static int run(String... args) {
    CommandLine line = HelpLayout.apply(parserFor(args));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.registerConverter(int.class, wholeNumber(Integer::parseInt));
    line.registerConverter(Integer.class, wholeNumber(Integer::parseInt));
    line.registerConverter(long.class, wholeNumber(Long::parseLong));
    line.registerConverter(Long.class, wholeNumber(Long::parseLong));
    line.setExecutionExceptionHandler(TroupeCommand::explain);
    line.setParameterExceptionHandler(TroupeCommand::explainUsage);
    try {
      return line.execute(TokenFileArgumentExpander.expand(args));
    } catch (CommandFailedException e) {
      line.getErr().println("troupe: " + e.getMessage());
      return CommandLine.ExitCode.SOFTWARE;
    }
  }

  private static <T> ITypeConverter<T> wholeNumber(Function<String, T> parse) {
    return text -> {
      try {
        return parse.apply(text);
      } catch (NumberFormatException e) {
        String problem =
            text.matches("-?[0-9]+") ? "out of range" : "not a whole number such as 1000";
        throw new TypeConversionException("'" + text + "' is " + problem);
      }
    };
  }

  /**
   * Picocli inspects every subcommand by reflection, which takes longer than most subcommands run.
   * So if the first argument names one, the parser gets only that one.
   */
  private static CommandLine parserFor(String[] args) {
    TroupeCommand root = new TroupeCommand();
    Command declared = TroupeCommand.class.getAnnotation(Command.class);
    for (Class<?> subcommand : declared.subcommands()) {
      // Picocli's own subcommands describe all the others.
      if (args.length > 0
          && subcommand.getPackageName().startsWith(TroupeCommand.class.getPackageName())
          && subcommand.getAnnotation(Command.class).name().equals(args[0])) {
        CommandSpec spec = CommandSpec.wrapWithoutInspection(root).name(declared.name());
        spec.addMixin("common", CommandSpec.forAnnotatedObject(root.common));
        return new CommandLine(spec).addSubcommand(subcommand);
      }
    }
    return new CommandLine(root);
  }

  @Override
  public void run() {
    HelpLayout.apply(new CommandLine(this)).usage(System.out);
  }

  /** Expected failures get one line; anything else is a defect and keeps its stack trace. */
  private static int explain(Exception failure, CommandLine line, ParseResult parsed)
      throws Exception {
    Optional<String> reason = ErrorMessageFormatter.of(failure);
    if (reason.isEmpty()) {
      throw failure;
    }
    LoggerFactory.getLogger(TroupeCommand.class).debug("event=failed", failure);
    line.getErr().println("troupe: " + reason.get());
    return CommandLine.ExitCode.SOFTWARE;
  }

  /** Prints a usage error as one line, because the full help would scroll it off the screen. */
  private static int explainUsage(ParameterException wrong, String[] args) {
    CommandLine line = wrong.getCommandLine();
    CommandSpec spec = line.getCommandSpec();
    String cause = String.valueOf(wrong.getMessage());
    List<String> similar = List.of();
    if (wrong instanceof UnmatchedArgumentException u && !u.getUnmatched().isEmpty()) {
      if (u.isUnknownOption()) {
        similar = u.getSuggestions();
      } else if (!spec.subcommands().isEmpty() && spec.positionalParameters().isEmpty()) {
        cause = "Unknown subcommand '" + u.getUnmatched().getFirst() + "'";
        similar = similarTo(u.getUnmatched().getFirst(), spec);
      }
    }
    line.getErr()
        .printf(
            "troupe: %s%s; see %s --help%n",
            ErrorMessageFormatter.singleLine(cause).replaceFirst("\\.$", ""),
            similar.isEmpty() ? "" : "; did you mean " + String.join(" or ", similar) + "?",
            spec.qualifiedName());
    return CommandLine.ExitCode.USAGE;
  }

  /** Picocli suggests any subcommand that shares two adjacent letters with the typed word. */
  private static List<String> similarTo(String typed, CommandSpec parent) {
    if (parent.optionsMap().containsKey("--" + typed)) {
      return List.of("--" + typed);
    }
    return parent.subcommands().entrySet().stream()
        .filter(e -> !e.getValue().getCommandSpec().usageMessage().hidden())
        .map(Map.Entry::getKey)
        .filter(name -> name.startsWith(typed) || ConfigSpellingNormalizer.resembles(typed, name))
        .toList();
  }
}
