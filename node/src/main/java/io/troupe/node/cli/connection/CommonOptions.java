package io.troupe.node.cli.connection;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.config.ConfigurationLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Options of all subcommands, accepted before or after the subcommand's name. */
public final class CommonOptions {
  /** A command that passes the common options to its subcommands. */
  public interface Provider {
    CommonOptions common();
  }

  private final Map<String, String> keys = new LinkedHashMap<>();

  // Picocli copies options of scope INHERIT into the subcommands but sets them here.

  @Option(
      names = "--config",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "configuration file (HOCON) that overrides the defaults of application.conf")
  public @Nullable Path file;

  @Option(
      names = "-D",
      paramLabel = "KEY=VALUE",
      mapFallbackValue = "true",
      scope = ScopeType.INHERIT,
      description = "override one setting, for example -Dtroupe.node.port=2600")
  void addKeys(Map<String, String> given) {
    // Picocli starts a new map after each subcommand name.
    keys.putAll(given);
  }

  @Option(
      names = "--key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "key file that authenticates this process to a secured cluster (troupe.tls.key)")
  @Nullable Path key;

  @Option(
      names = {"-v", "--verbose"},
      scope = ScopeType.INHERIT,
      description = "write debug logs to standard error")
  boolean verbose;

  /** Returns the common options for a subcommand, whose parent picocli has set by then. */
  public static CommonOptions of(@Nullable Provider parent) {
    return Objects.requireNonNull(parent).common();
  }

  /** Loads the given file, and ignores all options that supply settings. */
  public Config loadOnly(Path settings) {
    setLogLevel();
    return ConfigurationLoader.load(Optional.of(settings), Map.of(), ConfigFactory.empty());
  }

  public Config load(Config overrides) {
    setLogLevel();
    Config withKey =
        key == null
            ? overrides
            : ConfigFactory.parseMap(Map.of(TlsKeyFile.KEY, key.toString()), "the command line")
                .withFallback(overrides);
    return ConfigurationLoader.load(Optional.ofNullable(file), keys, withKey);
  }

  /** The arguments that pass {@code -D} and {@code --key} on to another command. */
  public List<String> settingArguments() {
    List<String> arguments = new ArrayList<>();
    keys.forEach((name, value) -> arguments.add("-D" + name + "=" + value));
    if (key != null) {
      arguments.add("--key=" + key.toAbsolutePath());
    }
    return arguments;
  }

  private void setLogLevel() {
    if (verbose) {
      level("io.troupe", Level.DEBUG);
      level(org.slf4j.Logger.ROOT_LOGGER_NAME, Level.INFO);
    }
  }

  private static void level(String logger, Level level) {
    if (LoggerFactory.getLogger(logger) instanceof Logger l) {
      l.setLevel(level);
    }
  }
}
