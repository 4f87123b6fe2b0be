package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.fuse.libc.MemfdFile;
import io.troupe.fuse.takeover.MountRestartAttempt;
import io.troupe.fuse.takeover.MountRestartCommandLine;
import io.troupe.fuse.takeover.MountSelfAccessGuard;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.config.ConfigurationException;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.config.SettingAliases;
import io.troupe.node.config.SettingsSection;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves in memory what a mount's next process needs after a crash: the settings that work, and any
 * key file that the mount covers. That process then depends neither on the mount nor on a
 * configuration file that has been edited since.
 */
final class MountTakeoverSettings {
  private static final Logger LOG = LoggerFactory.getLogger(MountTakeoverSettings.class);

  /**
   * The time that a new process may take to start and connect. A busy machine can need over a
   * minute.
   */
  static final Duration START_LIMIT = Duration.ofMinutes(2);

  private static final String SETTINGS_VARIABLE = "TROUPE_SAVED_SETTINGS";
  private static final String REREAD_VARIABLE = "TROUPE_MAY_REREAD";
  private static final String LOCAL_NODES = "troupe.tls.local-nodes";
  private static final String NO_DIRECTORY = "/dev/null";

  private MountTakeoverSettings() {}

  /**
   * The settings of this process. Every second attempt tries the files, in case the saved settings
   * have stopped working.
   */
  static Config load(CommonOptions options, Optional<MountRestartAttempt> attempt) {
    if (attempt.isEmpty()) {
      return checked(options.load(ConfigFactory.empty()));
    }
    if (attempt.get().number() % 2 == 0 && Boolean.parseBoolean(System.getenv(REREAD_VARIABLE))) {
      try {
        return checked(options.load(ConfigFactory.empty()));
      } catch (ConfigurationException | ConfigException e) {
        LOG.warn("event=configuration-ignored cause=\"{}\"", e.getMessage());
      }
    }
    return loadSaved(options);
  }

  /** The settings of the process that has started this one or its supervisor. */
  static Config loadSaved(CommonOptions options) {
    return checked(options.loadOnly(Path.of(System.getenv(SETTINGS_VARIABLE))));
  }

  private static Config checked(Config config) {
    SettingsSection.MOUNT.check(config);
    return config;
  }

  /** Names a file below the mount point without which no process can start. */
  static Optional<String> obstacle(
      MountSelfAccessGuard mount, List<String> command, Config config) {
    return Stream.concat(
            Stream.of(
                command.getFirst(),
                System.getProperty("java.home"),
                config.getString("troupe.stream.directory")),
            Stream.of(System.getProperty("java.class.path").split(":", -1)))
        .filter(path -> mount.contains(Path.of(path)))
        .findFirst()
        .map(
            path ->
                "restarting the mount process needs "
                    + path
                    + ", which is below the mount point; move it");
  }

  /**
   * Saves the settings. Call it before the volume is mounted.
   *
   * @param nodes the value of {@code --node}
   */
  static MountRestartCommandLine save(
      MountSelfAccessGuard mount,
      List<String> command,
      Config config,
      Optional<Path> configFile,
      String nodes)
      throws IOException {
    Config saved = withLocalKey(mount, config, nodes);
    List<MemfdFile> files = new ArrayList<>();
    for (String key : List.of(TlsKeyFile.KEY, TlsKeyFile.AUTHORITIES, TlsKeyFile.PASSWORD)) {
      Path path = Path.of(saved.getString(key));
      if (needsCopy(mount, path) && Files.isRegularFile(path)) {
        LOG.warn(
            "file={} event=key-copied hint=\"keep it outside the mount point, or it cannot be renewed\"",
            path);
        files.add(MemfdFile.of("troupe-key", Files.readAllBytes(path)));
        saved = with(saved, key, files.getLast().path().toString());
      }
    }
    boolean mayReread =
        files.isEmpty()
            && !saved.getString(LOCAL_NODES).equals(NO_DIRECTORY)
            && configFile.filter(mount::contains).isEmpty();
    files.add(MemfdFile.of("troupe-settings", overrides(saved).getBytes(StandardCharsets.UTF_8)));
    Map<String, String> variables =
        Map.of(
            SETTINGS_VARIABLE,
            files.getLast().path().toString(),
            REREAD_VARIABLE,
            Boolean.toString(mayReread),
            "JAVA_HOME",
            System.getProperty("java.home"));
    return new MountRestartCommandLine(
        command, variables, files, START_LIMIT, config.getBoolean("troupe.fuse.spare-process"));
  }

  private static boolean needsCopy(MountSelfAccessGuard mount, Path path) {
    return !path.toString().isEmpty() && (MemfdFile.isDescriptor(path) || mount.contains(path));
  }

  /** Names the key of a local node, if the search for it would enter the mount. */
  private static Config withLocalKey(MountSelfAccessGuard mount, Config config, String nodes) {
    Config found =
        LocalNodeKeyLocator.withLocalKey(
            config,
            Stream.of(nodes.split(",", -1))
                .map(String::strip)
                .map(NodeAddresses::hostPort)
                .toList());
    return LocalNodeKeyLocator.searchDirectories(config).stream().anyMatch(mount::contains)
            || needsCopy(mount, Path.of(found.getString(TlsKeyFile.KEY)))
        ? with(found, LOCAL_NODES, NO_DIRECTORY)
        : config;
  }

  private static Config with(Config config, String key, String value) {
    return ConfigFactory.parseMap(Map.of(key, value)).withFallback(config);
  }

  /** Omits defaults and new names, because the next process may be of another version. */
  private static String overrides(Config config) {
    Config defaults = ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());
    Config overrides = ConfigFactory.empty();
    for (var entry : SettingAliases.withoutNewNames(config).entrySet()) {
      String key = entry.getKey();
      // Keys outside the known sections are variables of the user's file, and are resolved by now.
      if (defaults.hasPath(key)
          ? !defaults.getValue(key).equals(entry.getValue())
          : defaults.root().containsKey(key.split("\\.", 2)[0])) {
        overrides = overrides.withValue(key, entry.getValue());
      }
    }
    return overrides.root().render(ConfigRenderOptions.concise());
  }
}
