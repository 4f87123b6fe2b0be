package io.troupe.node.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.KeyFile;
import io.troupe.node.config.ConfigurationLoader;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Options of all subcommands, accepted before or after the subcommand's name. */
final class CommonOptions {
  private final Map<String, String> keys = new LinkedHashMap<>();

  // Picocli copies options of scope INHERIT into the subcommands but sets them here.

  @Option(
      names = "--config",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "configuration file (HOCON) that overrides the defaults of application.conf")
  @Nullable Path file;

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

  /** Loads the given file, and ignores all options that supply settings. */
  Config loadOnly(Path settings) {
    setLogLevel();
    return ConfigurationLoader.load(Optional.of(settings), Map.of(), ConfigFactory.empty());
  }

  Config load(Config overrides) {
    setLogLevel();
    Config withKey =
        key == null
            ? overrides
            : ConfigFactory.parseMap(Map.of(KeyFile.KEY, key.toString()), "the command line")
                .withFallback(overrides);
    return ConfigurationLoader.load(Optional.ofNullable(file), keys, withKey);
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
