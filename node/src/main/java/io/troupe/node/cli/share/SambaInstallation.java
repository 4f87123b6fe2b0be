package io.troupe.node.cli.share;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Queries the Samba programs of this machine. Samba's own parser resolves includes, synonyms and
 * defaults.
 */
final class SambaInstallation {
  /** The key under which each share has the value of "vfs objects" in [global]. */
  static final String GLOBAL_MODULES = "global vfs objects";

  static final String MODULES = "vfs objects";

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String GLOBAL = "global";
  private static final Pattern MODULE_DIRECTORY = Pattern.compile("MODULESDIR: (.+)");

  private SambaInstallation() {}

  /**
   * Returns the effective settings of each share in a configuration file. Their keys are in lower
   * case.
   */
  static Map<String, Map<String, String>> shares(Path file)
      throws IOException, InterruptedException {
    return parse(testparm(file, "--verbose"));
  }

  /**
   * Returns the VFS modules that [global] loads for every share without a list of its own; empty if
   * Samba cannot load the file.
   */
  static Optional<List<String>> globalModules(Path file) throws IOException, InterruptedException {
    return parseModules(testparm(file, "--parameter-name=" + MODULES));
  }

  /** Parses the output of testparm, which has a line even for an empty list. */
  static Optional<List<String>> parseModules(String output) {
    return output.isEmpty() ? Optional.empty() : Optional.of(modules(output));
  }

  static List<String> modules(String list) {
    return Stream.of(list.split("[\\s,]+", -1)).filter(module -> !module.isEmpty()).toList();
  }

  private static String testparm(Path file, String option)
      throws IOException, InterruptedException {
    return run(
        "testparm",
        "--suppress-prompt",
        option,
        "--skip-logic-checks",
        file.toAbsolutePath().toString());
  }

  /**
   * Parses the output of testparm, where [global] comes first and has the defaults of all shares.
   */
  static Map<String, Map<String, String>> parse(String dump) throws IOException {
    Map<String, Map<String, String>> sections = new LinkedHashMap<>();
    Map<String, String> settings = new HashMap<>();
    for (String line : dump.lines().toList()) {
      int equals = line.indexOf('=');
      if (line.startsWith("[") && line.endsWith("]")) {
        settings = new HashMap<>(sections.getOrDefault(GLOBAL, Map.of()));
        settings.put(GLOBAL_MODULES, settings.getOrDefault(MODULES, ""));
        sections.put(line.substring(1, line.length() - 1), settings);
      } else if (equals > 0) {
        settings.put(
            line.substring(0, equals).strip().toLowerCase(Locale.ROOT),
            line.substring(equals + 1).strip());
      }
    }
    if (sections.remove(GLOBAL) == null) {
      throw new IOException("Samba cannot load this file; run testparm on it to see why");
    }
    return sections;
  }

  /** Returns the VFS modules that a share needs and this machine lacks. */
  static List<String> missingModules() throws IOException, InterruptedException {
    Matcher directory = MODULE_DIRECTORY.matcher(run("smbd", "--build-options"));
    if (!directory.find()) {
      return List.of();
    }
    return SambaShare.MODULES.stream()
        .filter(module -> !Files.exists(Path.of(directory.group(1), "vfs", module + ".so")))
        .toList();
  }

  /** Returns a program's standard output, whatever its exit status. */
  private static String run(String program, String... arguments)
      throws IOException, InterruptedException {
    List<String> command =
        Stream.concat(
                Stream.of(
                    find(program)
                        .orElseThrow(
                            () ->
                                new IOException(
                                    program + " is not installed; install the package samba"))),
                Stream.of(arguments))
            .toList();
    Path output = Files.createTempFile("troupe-" + program, ".out");
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectOutput(output.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!process.waitFor(LIMIT)) {
        process.destroyForcibly();
        throw new IOException(
            program + " did not end within " + LIMIT.toSeconds() + " s; run it to see why");
      }
      return new String(Files.readAllBytes(output), UTF_8);
    } finally {
      Files.delete(output);
    }
  }

  /** Also searches /usr/sbin, which Debian leaves out of an ordinary user's path. */
  static Optional<String> find(String program) {
    String path = Objects.requireNonNullElse(System.getenv("PATH"), "/usr/bin") + ":/usr/sbin";
    return Stream.of(path.split(":", -1))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .map(Path::toString)
        .findFirst();
  }
}
