package io.troupe.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Puts the configuration of a process together. Later ones win: the defaults ({@code
 * application.conf} in the jar), a file, single keys from the command line, what the program itself
 * has decided (roles, data directory). Everything under {@code troupe} that overrides is checked by
 * {@link Schema}.
 */
public final class Configuration {
  /** HOCON does not end a line at a CR, so a comment would hide the settings after it. */
  private static final Pattern BARE_CR = Pattern.compile("[^\\r\\n]\\r[\\r\\h]*[^\\s#]");

  private Configuration() {}

  /**
   * Loads it.
   *
   * @param file from {@code --config}
   * @param keys from {@code -Dkey=value}
   * @param decided by the program; not checked
   * @throws ConfigurationException if the file cannot be read, does not parse, or a key is unknown
   *     or of another type than its default
   */
  public static Config load(Optional<Path> file, Map<String, String> keys, Config decided) {
    Config defaults =
        ConfigFactory.parseResourcesAnySyntax(
            Configuration.class.getClassLoader(),
            "application",
            ConfigParseOptions.defaults().setAllowMissing(false));
    Config fromFile = file.map(Configuration::parseFile).orElse(ConfigFactory.empty());
    Config fromKeys = ConfigFactory.empty();
    for (Map.Entry<String, String> e : keys.entrySet()) {
      fromKeys = parseKey(e.getKey(), e.getValue()).withFallback(fromKeys);
    }
    Schema schema = new Schema(defaults, ConfigFactory.defaultReference());
    if (file.isPresent()) {
      fromFile = schema.check(fromFile, file.get().toString(), fromKeys);
    }
    return decided
        .withFallback(schema.check(fromKeys, Origin.COMMAND_LINE, fromFile))
        .withFallback(fromFile)
        .withFallback(defaults)
        .withFallback(ConfigFactory.defaultReference())
        .resolve();
  }

  private static Config parseFile(Path file) {
    if (!Files.isReadable(file)) {
      throw new ConfigurationException("cannot read the configuration file " + file);
    }
    requireText(file);
    try {
      return ConfigFactory.parseFile(file.toFile());
    } catch (ConfigException e) {
      String why = String.valueOf(e.getMessage());
      if (e.origin() != null && why.contains("':'")) {
        why = e.origin().description() + ": put a value that contains a colon in double quotes";
      }
      throw new ConfigurationException("cannot parse " + why, e);
    }
  }

  /** What editors call Unicode is often UTF-16: every other byte of it is zero. */
  private static void requireText(Path file) {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(file);
    } catch (IOException e) {
      throw new ConfigurationException(
          "cannot read the configuration file " + file + ": " + e.getMessage(), e);
    }
    for (byte b : bytes) {
      if (b == 0) {
        throw new ConfigurationException(
            "the configuration file " + file + " is not UTF-8 text: save it as UTF-8");
      }
    }
    if (!file.toString().endsWith(".properties")
        && BARE_CR.matcher(new String(bytes, StandardCharsets.UTF_8)).find()) {
      throw new ConfigurationException(
          "the configuration file " + file + " has CR line ends: save it with LF or CRLF");
    }
  }

  private static Config parseKey(String key, String value) {
    try {
      return ConfigFactory.parseString(
          key + " = " + value,
          ConfigParseOptions.defaults().setOriginDescription(Origin.COMMAND_LINE));
    } catch (ConfigException e) {
      // A value that is no HOCON by itself, such as a path with a colon, is meant as text.
      try {
        return ConfigFactory.parseMap(Map.of(key, value), Origin.COMMAND_LINE);
      } catch (ConfigException e2) {
        throw new ConfigurationException("not a configuration key: " + key, e2);
      }
    }
  }
}
