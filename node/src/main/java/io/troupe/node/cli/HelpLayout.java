package io.troupe.node.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lays out {@code --help}: subcommands in groups, a subcommand's own options before the common
 * ones, and examples. Lines break only at spaces; picocli would also split the names of settings.
 */
final class HelpLayout {
  private static final int WIDTH = 80;
  private static final int OPTION_COLUMN = 26;
  private static final int COMMAND_COLUMN = 16;

  private record Group(String heading, List<String> names) {}

  private static final List<Group> GROUPS =
      List.of(
          new Group(
              "Run", List.of("up", "node", "mount", "umount", "remount", "share", "s3", "csi")),
          new Group(
              "Volumes and files",
              List.of(
                  "mkvol",
                  "lsvol",
                  "chvol",
                  "rmvol",
                  "replicas",
                  "code",
                  "quota",
                  "du",
                  "info",
                  "watch")),
          new Group("Trash, snapshots and backup", List.of("trash", "snapshot", "backup")),
          new Group(
              "Cluster",
              List.of(
                  "status",
                  "console",
                  "top",
                  "osd",
                  "partition",
                  "directory",
                  "maintenance",
                  "decommission",
                  "plugins")),
          new Group("Access", List.of("invite", "login", "client", "key", "audit")),
          new Group(
              "Diagnosis and repair",
              List.of("doctor", "session", "config", "check", "recover", "lsm")));

  private HelpLayout() {}

  /** Applies to the command and all its subcommands. */
  static CommandLine apply(CommandLine line) {
    return line.setHelpSectionKeys(List.of("all"))
        .setHelpSectionMap(Map.of("all", HelpLayout::render));
  }

  private static String render(CommandLine.Help help) {
    CommandSpec command = help.commandSpec();
    UsageMessageSpec usage = command.usageMessage();
    List<OptionSpec> options = command.options().stream().filter(o -> !o.hidden()).toList();
    Predicate<OptionSpec> isCommon =
        o -> o.inherited() || o.usageHelp() || o.versionHelp() || command.parent() == null;
    return "Usage: "
        + synopsis(command)
        + "\n\n"
        + Stream.of(usage.description()).map(text -> row("", 0, text)).collect(Collectors.joining())
        + subcommands(command)
        + section("Arguments", command.positionalParameters().stream().map(HelpLayout::argument))
        + section("Options", options.stream().filter(isCommon.negate()).map(HelpLayout::argument))
        + section("Common options", options.stream().filter(isCommon).map(HelpLayout::argument))
        + section(
            "Exit status",
            usage.exitCodeList().entrySet().stream()
                .map(e -> row("  " + e.getKey(), 6, e.getValue())))
        + section("Examples", HelpExamples.of(command).map(example -> "  " + example + "\n"))
        + help.footer();
  }

  private static String subcommands(CommandSpec parent) {
    Map<String, String> rows = new LinkedHashMap<>();
    for (CommandLine child : parent.subcommands().values()) {
      UsageMessageSpec usage = child.getCommandSpec().usageMessage();
      if (!usage.hidden()) {
        String[] text = usage.header().length > 0 ? usage.header() : usage.description();
        String name = child.getCommandName();
        rows.put(name, row("  " + name, COMMAND_COLUMN, text[0].replaceFirst("\\. .*", ".")));
      }
    }
    if (parent.parent() != null) {
      return section("Subcommands", rows.values().stream());
    }
    StringBuilder all = new StringBuilder();
    for (Group group : GROUPS) {
      all.append(
          section(
              group.heading(), group.names().stream().map(name -> rows.getOrDefault(name, ""))));
      group.names().forEach(rows::remove);
    }
    return all + section("Other", rows.values().stream());
  }

  static String synopsis(CommandSpec command) {
    StringBuilder line = new StringBuilder(command.qualifiedName());
    if (!command.subcommands().isEmpty()) {
      line.append(command.userObject() instanceof Runnable ? " SUBCOMMAND" : " [SUBCOMMAND]");
    }
    command.options().stream()
        .filter(option -> option.required() && option.group() == null)
        .forEach(option -> line.append(' ').append(label(option)));
    line.append(" [OPTIONS]");
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      line.append((parameter.required() ? " %s" : " [%s]").formatted(parameter.paramLabel()));
    }
    return line.toString();
  }

  static String label(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? String.join(", ", option.names())
            + (option.arity().max() == 0 ? "" : " " + option.paramLabel())
        : argument.paramLabel();
  }

  private static String argument(ArgSpec argument) {
    return row("  " + label(argument), OPTION_COLUMN, String.join(" ", argument.description()));
  }

  private static String section(String heading, Stream<String> rows) {
    String body = rows.collect(Collectors.joining());
    return body.isEmpty() ? "" : "\n" + heading + ":\n" + body;
  }

  /** A label, and a text that is wrapped to start in the given column. */
  private static String row(String label, int column, String text) {
    String plain = CommandLine.Help.Ansi.OFF.string(text.replace("%n", " ").replace("%%", "%"));
    StringBuilder lines = new StringBuilder();
    String line = label;
    if (!label.isEmpty() && label.length() + 2 > column) {
      lines.append(label).append('\n');
      line = "";
    }
    for (String word : plain.strip().split("\\s+", -1)) {
      if (line.length() > column && line.length() + 1 + word.length() > WIDTH) {
        lines.append(line).append('\n');
        line = "";
      }
      line += " ".repeat(line.length() > column ? 1 : column - line.length()) + word;
    }
    return lines + line + "\n";
  }
}
