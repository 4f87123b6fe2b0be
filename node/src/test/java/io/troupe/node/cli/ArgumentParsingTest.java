package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Role;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.process.TokenFileArgumentExpander;
import io.troupe.node.cli.volume.QuotaSetCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Parses command lines without running them. */
final class ArgumentParsingTest {
  private static CommandLine parse(String... args) {
    return new CommandLine(TroupeCommand.class).parseArgs(args).asCommandLineList().getLast();
  }

  @Test
  void acceptsNodeOptionBeforeAndAfterQuotaSet() {
    QuotaSetCommand before = parse("quota", "--node", "a", "set", "v").getCommand();
    QuotaSetCommand after = parse("quota", "set", "v", "--node", "b").getCommand();

    assertThat(before.cluster().node).isEqualTo("a");
    assertThat(after.cluster().node).isEqualTo("b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"troupe1.a\r\n-Db\r\n", "\uFEFFtroupe1.a-Db", "# osd\n'troupe1.a-Db'"})
  void readsTokenFilesAsPeopleSaveThem(String text, @TempDir Path dir) throws IOException {
    String file = "@" + Files.writeString(dir.resolve("token"), text);

    assertThat(TokenFileArgumentExpander.expand("node", "--join", file)).endsWith("troupe1.a-Db");
    assertThat(TokenFileArgumentExpander.expand("node", "--join=" + file))
        .endsWith("--join=troupe1.a-Db");
    assertThat(TokenFileArgumentExpander.expand("login", file)).endsWith("troupe1.a-Db");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--port 7", "-v", "-D troupe.node.port=7", "-Dlsm-journal.a=b"})
  void aTokenFileMayHoldFurtherOptions(String option, @TempDir Path dir) throws IOException {
    String file = "@" + Files.writeString(dir.resolve("token"), "troupe1.a " + option);

    CommandLine node = parse(TokenFileArgumentExpander.expand("node", "--join", file));

    assertThat(node.getParseResult().matchedOptions()).hasSize(2);
  }

  @Test
  void acceptsSizesInAnyCase() {
    assertThat(new ByteSize.LongConverter().convert("10gb")).isEqualTo(10_000_000_000L);
    assertThat(new ByteSize.LongConverter().convert("10 G")).isEqualTo(10L << 30);
    assertThat(new ByteSize.ObjectSizeConverter().convert("256KB")).isEqualTo(256 << 10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"node", "invite"})
  void acceptsBlanksBetweenRoles(String subcommand) {
    CommandLine line = parse(subcommand, "--roles", "DIR, MRC");

    List<Role> roles = line.getCommandSpec().findOption("--roles").getValue();

    assertThat(roles).containsExactly(Role.DIR, Role.MRC);
  }

  @Test
  void infoAcceptsANode() {
    assertThat(parse("info", "f", "--node", "a").getUnmatchedArguments()).isEmpty();
  }

  @Test
  void leavesADeletedTokenFileToTheNode(@TempDir Path dir) {
    String file = "@" + dir.resolve("deleted");

    assertThat(TokenFileArgumentExpander.expand("node", "--join", file)).endsWith(file);
    assertThat(TokenFileArgumentExpander.expand("node", "--join=" + file))
        .endsWith("--join=" + file);
  }
}
