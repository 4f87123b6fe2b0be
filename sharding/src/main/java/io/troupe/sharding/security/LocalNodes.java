package io.troupe.sharding.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How a user's programs find the key of a node that the same user runs on this machine: it leaves
 * the settings that lead there in a file that is named after its address. They hold no secret.
 */
public final class LocalNodes {
  /** Where a node with role dir issues keys; it says so itself. */
  public static final String OFFICE = "troupe.tls.office";

  private static final String DIRECTORY = "troupe.tls.local-nodes";

  private LocalNodes() {}

  /** Whether it is there or not. */
  public static Path file(Config config, String hostPort) {
    String set = config.getString(DIRECTORY);
    String xdg = Optional.ofNullable(System.getenv("XDG_CONFIG_HOME")).orElse("");
    Path base = xdg.isEmpty() ? Path.of(System.getProperty("user.home"), ".config") : Path.of(xdg);
    Path directory = set.equals("auto") ? base.resolve("troupe").resolve("nodes") : Path.of(set);
    return directory.resolve(hostPort.replaceAll("[^A-Za-z0-9.-]", "_") + ".conf");
  }

  /** What a node puts into it. */
  public static String text(Mode mode, KeyFile key, String office) {
    return ConfigFactory.parseMap(
            Map.of(
                Mode.KEY,
                mode.label(),
                KeyFile.KEY,
                key.path().toString(),
                KeyFile.AUTHORITIES,
                key.authorities().map(Path::toString).orElse(""),
                KeyFile.PASSWORD,
                key.password().map(Path::toString).orElse(""),
                OFFICE,
                office))
        .root()
        .render(ConfigRenderOptions.defaults().setOriginComments(false).setJson(false));
  }

  /** The settings of a client that is to ask these nodes: with a key, where it has none itself. */
  public static Config complete(Config config, List<String> nodes) {
    Optional<Mode> mode = Mode.of(config);
    if (KeyFile.of(config).isPresent() || mode.equals(Optional.of(Mode.NONE))) {
      return config;
    }
    return nodes.stream()
        .map(node -> file(config, node))
        .filter(Files::isReadable)
        .map(file -> ConfigFactory.parseFile(file.toFile()))
        .map(found -> (mode.isPresent() ? found.withoutPath(Mode.KEY) : found).withFallback(config))
        .filter(all -> KeyFile.of(all).filter(key -> Files.exists(key.path())).isPresent())
        .findFirst()
        .orElse(config);
  }

  /**
   * Of a client with such settings.
   *
   * @throws IOException with a line that says why its key is of no use
   */
  public static Security security(Config complete) throws IOException {
    Optional<KeyFile> file = KeyFile.of(complete);
    Mode mode = Mode.of(complete).orElse(file.isPresent() ? Mode.TLS : Mode.NONE);
    if (mode == Mode.NONE) {
      return Security.NONE;
    }
    if (file.isEmpty()) {
      throw new IOException(
          "%s is %s, and there is no key: troupe client create makes one, --key or %s names it"
              .formatted(Mode.KEY, mode.label(), KeyFile.KEY));
    }
    Key key = file.get().read();
    Optional<String> invalid = Key.whyInvalid(key.certificate(), Instant.now());
    if (invalid.isPresent()) {
      throw new IOException("the key " + file.get().path() + " " + invalid.get());
    }
    return Security.of(mode, key);
  }
}
