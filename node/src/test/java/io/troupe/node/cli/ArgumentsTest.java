package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Parses command lines without running them. */
final class ArgumentsTest {
  private static CommandLine parse(String... args) {
    return new CommandLine(TroupeCommand.class).parseArgs(args).asCommandLineList().getLast();
  }

  @Test
  void theNodeCountsBeforeAndAfterQuotaSet() {
    QuotaSetCommand before = parse("quota", "--node", "a", "set", "v").getCommand();
    QuotaSetCommand after = parse("quota", "set", "v", "--node", "b").getCommand();

    assertThat(before.cluster().node).isEqualTo("a");
    assertThat(after.cluster().node).isEqualTo("b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"troupe1.a\r\n-Db\r\n", "\uFEFFtroupe1.a-Db", "# osd\n'troupe1.a-Db'"})
  void readsTokenFilesAsPeopleSaveThem(String text, @TempDir Path dir) throws IOException {
    String file = "@" + Files.writeString(dir.resolve("token"), text);

    assertThat(TokenFiles.expand("node", "--join", file)).endsWith("troupe1.a-Db");
    assertThat(TokenFiles.expand("node", "--join=" + file)).endsWith("--join=troupe1.a-Db");
    assertThat(TokenFiles.expand("login", file)).endsWith("troupe1.a-Db");
  }

  @Test
  void aTokenFileMayHoldFurtherOptions(@TempDir Path dir) throws IOException {
    String file = "@" + Files.writeString(dir.resolve("token"), "troupe1.a --port 7");

    CommandLine node = parse(TokenFiles.expand("node", "--join", file));

    assertThat(node.getParseResult().hasMatchedOption("--port")).isTrue();
  }
}
