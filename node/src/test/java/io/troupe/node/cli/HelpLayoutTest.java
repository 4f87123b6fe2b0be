package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class HelpLayoutTest {
  private final CommandLine troupe =
      HelpLayout.apply(
          new CommandLine(TroupeCommand.class).setCaseInsensitiveEnumValuesAllowed(true));

  @Test
  void groupsTheSubcommands() {
    assertThat(troupe.getUsageMessage())
        .containsSubsequence("Run:\n  up ", "Access:\n  invite ", "Other:\n  generate-completion")
        .doesNotContain("give-up");
  }

  @Test
  void listsOwnOptionsFirstWithDefaultValuesAndAnExample() {
    String help = troupe.parseArgs("mkvol", "a").asCommandLineList().getLast().getUsageMessage();

    assertThat(help.replaceAll("\\s+", " "))
        .containsSubsequence(
            "Options:",
            "default: 1MiB",
            "--gid",
            "Common options:",
            "--config",
            "Examples: troupe mkvol");
  }

  @Test
  void linesFitAndNoSettingIsSplit() {
    for (var command : CommandReferenceGenerator.below(troupe.getCommandSpec()).toList()) {
      String help = command.commandLine().getUsageMessage();

      assertThat(help).contains("-Dtroupe.node.port=2600");
      assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    }
  }

  @Test
  void everyExampleParses() {
    for (String example : HelpExamples.ALL.lines().toList()) {
      String[] args = example.substring("troupe ".length()).split(" ", -1);

      assertThat(troupe.parseArgs(args).hasSubcommand()).as(example).isTrue();
    }
  }
}
