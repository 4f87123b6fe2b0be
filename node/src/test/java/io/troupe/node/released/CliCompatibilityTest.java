package io.troupe.node.released;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.config.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Tests that scripts and configurations of earlier versions keep working. It writes this version's
 * subcommands to {@code target/verbs.txt}, to be recorded at release.
 */
class CliCompatibilityTest {
  private static final Path RECORDED = Path.of("src/test/resources/released");
  private static final Path CURRENT = Path.of("target/verbs.txt");

  static List<Path> versions() throws IOException {
    try (var versions = Files.list(RECORDED)) {
      return versions.filter(v -> Files.exists(v.resolve("verbs.txt"))).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("versions")
  void releasedSubcommandsAndOptionsArePreserved(Path version) throws IOException {
    Set<String> now = describeCli();
    Files.write(CURRENT, now);

    assertThat(Files.readAllLines(version.resolve("verbs.txt")))
        .filteredOn(line -> !now.contains(line) && !now.contains(asOptional(line)))
        .as("released subcommands, options and arguments that are missing or have changed")
        .isEmpty();
  }

  /**
   * A required positional argument may become optional: every released command line stays valid.
   */
  private static String asOptional(String line) {
    return line.replaceFirst("(argument \\S+ takes) 1$", "$1 0..1");
  }

  @ParameterizedTest
  @MethodSource("versions")
  void releasedConfigurationIsAccepted(Path version) {
    Path file = version.resolve("application.conf");

    Config loaded = ConfigurationLoader.load(Optional.of(file), Map.of(), ConfigFactory.empty());

    Config named = ConfigFactory.parseFile(file.toFile()).getConfig("troupe");
    assertThat(named.entrySet()).hasSizeGreaterThan(50);
    assertThat(loaded.getConfig("troupe").entrySet()).containsAll(named.resolve().entrySet());
  }

  @Test
  void listsSubcommandsAndOptions() {
    assertThat(describeCli()).contains("mkvol", "mkvol --node takes 1", "up --mount takes 1");
  }

  /**
   * Returns one line per subcommand, option name and positional argument, the last two with their
   * arity.
   */
  static Set<String> describeCli() {
    Set<String> lines = new TreeSet<>();
    collect("", new CommandLine(TroupeCommand.class).getCommandSpec(), lines);
    return lines;
  }

  private static void collect(String subcommand, CommandSpec spec, Set<String> lines) {
    for (OptionSpec option : spec.options()) {
      for (String name : option.names()) {
        lines.add((subcommand + " " + name + " takes " + option.arity()).strip());
      }
    }
    for (PositionalParamSpec p : spec.positionalParameters()) {
      lines.add((subcommand + " argument " + p.index() + " takes " + p.arity()).strip());
    }
    spec.subcommands()
        .forEach(
            (name, sub) -> {
              String inner = (subcommand + " " + name).strip();
              lines.add(inner);
              collect(inner, sub.getCommandSpec(), lines);
            });
  }
}
