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
 * Assembles the configuration of a process. In ascending precedence, the sources are the defaults
 * ({@code application.conf} in the jar), a file, single keys from the command line, and values set
 * by the program (roles, data directory). {@link SettingsSchema} validates all overrides under
 * {@code troupe}.
 */
public final class ConfigurationLoader {
  /** HOCON does not end a line at a CR, so a comment would hide the settings after it. */
  private static final Pattern BARE_CR = Pattern.compile("[^\\r\\n]\\r[\\r\\h]*[^\\s#]");

  private ConfigurationLoader() {}

  /**
   * Loads and resolves the configuration.
   *
   * @param file from {@code --config}
   * @param keys from {@code -Dkey=value}
   * @param programOverrides values set by the program, which are not validated
   * @throws ConfigurationException if the file cannot be read or parsed, or a key is unknown or
   *     differs in type from its default
   */
  public static Config load(
      Optional<Path> file, Map<String, String> keys, Config programOverrides) {
    Config documented =
        ConfigFactory.parseResourcesAnySyntax(
            ConfigurationLoader.class.getClassLoader(),
            "application",
            ConfigParseOptions.defaults().setAllowMissing(false));
    Config defaults = SettingAliases.withBothNames(documented, documented);
    Config fromFile = file.map(ConfigurationLoader::parseFile).orElse(ConfigFactory.empty());
    Config fromKeys = ConfigFactory.empty();
    for (Map.Entry<String, String> e : keys.entrySet()) {
      fromKeys = parseKey(e.getKey(), e.getValue()).withFallback(fromKeys);
    }
    SettingsSchema schema = new SettingsSchema(defaults, ConfigFactory.defaultReference());
    if (file.isPresent()) {
      fromFile = schema.check(fromFile, file.get().toString(), fromKeys);
    }
    fromKeys = schema.check(fromKeys, SettingOrigin.COMMAND_LINE, fromFile);
    return SettingAliases.withBothNames(programOverrides, defaults)
        .withFallback(SettingAliases.withBothNames(fromKeys, defaults))
        .withFallback(SettingAliases.withBothNames(fromFile, defaults))
        .withFallback(
            MemoryScaledDefaults.ofThisProcess(
                defaults.withFallback(ConfigFactory.defaultReference())))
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
      String reason = String.valueOf(e.getMessage());
      if (e.origin() != null && reason.contains("':'")) {
        reason = e.origin().description() + ": put a value that contains a colon in double quotes";
      }
      throw new ConfigurationException("cannot parse " + reason, e);
    }
  }

  /**
   * Rejects CR line ends and zero bytes. Editors often save "Unicode" as UTF-16, in which every
   * other byte is zero.
   */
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
          ConfigParseOptions.defaults().setOriginDescription(SettingOrigin.COMMAND_LINE));
    } catch (ConfigException e) {
      // Treat a value that is not valid HOCON, such as a path with a colon, as a string.
      try {
        return ConfigFactory.parseMap(Map.of(key, value), SettingOrigin.COMMAND_LINE);
      } catch (ConfigException e2) {
        throw new ConfigurationException("not a configuration key: " + key, e2);
      }
    }
  }
}
