package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.node.cli.cluster.DecommissionCommand;
import io.troupe.node.cli.keys.KeyRevokeCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

final class CommandReferenceTest {
  private static final Path PAGE = Path.of("../docs/reference/commands.md");
  private static final Path GENERATED = Path.of("target/commands.md");

  @Test
  void thePageMatchesTheHelpTexts() throws IOException {
    Files.writeString(GENERATED, CommandReferenceGenerator.render());

    assertThat(PAGE)
        .as("to update the page: cp node/target/commands.md docs/reference/commands.md")
        .hasSameTextualContentAs(GENERATED);
  }

  @Test
  void formerNamesAreAcceptedButNotListed() {
    CommandLine troupe = new CommandLine(TroupeCommand.class);

    assertThat(troupe.parseArgs("give-up", "a").subcommand().commandSpec().userObject())
        .isInstanceOf(DecommissionCommand.class);
    assertThat(
            troupe
                .parseArgs("key", "withdraw", "a")
                .asCommandLineList()
                .getLast()
                .<Object>getCommand())
        .isInstanceOf(KeyRevokeCommand.class);
    assertThat(
            CommandReferenceGenerator.below(troupe.getCommandSpec())
                .map(CommandSpec::qualifiedName))
        .contains("troupe decommission", "troupe key revoke")
        .doesNotContain("troupe give-up", "troupe key withdraw");
  }
}
