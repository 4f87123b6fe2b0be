package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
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
}
