package io.troupe.node.cli;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Renders the help texts of all subcommands as the page {@code docs/reference/commands.md}. */
final class CommandReferenceGenerator {
  private static final String INTRODUCTION =
      """
      # Commands

      <!-- Generated from the --help texts by CommandReferenceTest. Do not edit. -->

      `troupe SUBCOMMAND --help` prints the same text. The exit status is 0 for success, 1 for a
      failure, which one line on standard error explains, and 2 for a usage error.
      `troupe give-up` and `troupe key withdraw` still work as the former names of
      `troupe decommission` and `troupe key revoke`.

      """;

  private final StringBuilder page = new StringBuilder(INTRODUCTION);

  private CommandReferenceGenerator() {}

  static String render() {
    CommandSpec root = new CommandLine(TroupeCommand.class).getCommandSpec();
    List<CommandSpec> commands = below(root).toList();
    CommandReferenceGenerator reference = new CommandReferenceGenerator();
    reference.index(commands);
    reference.page.append("\n## Options of all subcommands\n");
    reference.arguments(root, argument -> true);
    commands.forEach(reference::command);
    return reference.page.toString();
  }

  /** All visible subcommands, depth first. */
  static Stream<CommandSpec> below(CommandSpec parent) {
    return parent.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .filter(command -> !command.usageMessage().hidden())
        .flatMap(command -> Stream.concat(Stream.of(command), below(command)));
  }

  private void index(List<CommandSpec> commands) {
    page.append("| subcommand | purpose |\n|---|---|\n");
    for (CommandSpec command : commands) {
      String name = command.qualifiedName();
      page.append(
          "| [`%s`](#%s) | %s |\n"
              .formatted(
                  name.substring("troupe ".length()),
                  name.replace(' ', '-'),
                  description(command).replaceFirst("\\. .*", ".")));
    }
  }

  private void command(CommandSpec command) {
    page.append(
        "\n## %s\n\n    %s\n\n%s\n"
            .formatted(
                command.qualifiedName(), HelpLayout.synopsis(command), description(command)));
    arguments(command, argument -> !argument.inherited() && !isHelp(argument));
    if (!command.usageMessage().exitCodeList().isEmpty()) {
      page.append("\n| exit status | meaning |\n|---|---|\n");
      command
          .usageMessage()
          .exitCodeList()
          .forEach((status, meaning) -> page.append("| %s | %s |\n".formatted(status, meaning)));
    }
  }

  private static boolean isHelp(ArgSpec argument) {
    return argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp());
  }

  private void arguments(CommandSpec command, Predicate<ArgSpec> shown) {
    List<ArgSpec> arguments =
        Stream.<ArgSpec>concat(command.positionalParameters().stream(), command.options().stream())
            .filter(shown)
            .toList();
    if (!arguments.isEmpty()) {
      page.append("\n| argument | meaning |\n|---|---|\n");
    }
    for (ArgSpec argument : arguments) {
      page.append(
          "| `%s` | %s |\n"
              .formatted(
                  HelpLayout.label(argument).replace("|", "\\|"), text(argument.description())));
    }
  }

  private static String description(CommandSpec command) {
    String[] lines = command.usageMessage().description();
    // Picocli's own subcommands have further lines, with examples in terminal markup.
    return lines.length == 0 ? "" : text(lines[0]);
  }

  private static String text(String... lines) {
    return String.join(" ", lines).replace("%n", " ").replaceAll("\\s+", " ").strip();
  }
}
