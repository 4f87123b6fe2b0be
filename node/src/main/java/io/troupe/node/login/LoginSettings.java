package io.troupe.node.login;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The settings in {@code troupe.login} that apply to all plug-ins. Each is documented in
 * application.conf.
 *
 * @param authentication the names of the plug-ins; empty if logins are disabled
 * @param volume the volume that login keys are restricted to; empty for all volumes
 */
public record LoginSettings(
    List<String> authentication,
    String mapping,
    int port,
    Duration lifetime,
    long lowestUid,
    Optional<String> volume,
    Optional<Path> plugins) {
  public static final String SECTION = "troupe.login";

  private static final int MAX_PORT = 65_535;
  private static final Duration MIN_LIFETIME = Duration.ofSeconds(10);
  private static final Duration MAX_LIFETIME = Duration.ofDays(30);

  public LoginSettings {
    authentication = List.copyOf(authentication);
    require(port >= 0 && port <= MAX_PORT, "port must be at most " + MAX_PORT);
    require(
        lifetime.compareTo(MIN_LIFETIME) >= 0 && lifetime.compareTo(MAX_LIFETIME) <= 0,
        "lifetime must be 10s to 30d");
    require(lowestUid >= 1, "lowest-uid must be 1 or more: root cannot log in");
  }

  private static void require(boolean holds, String what) {
    if (!holds) {
      throw new IllegalArgumentException(SECTION + "." + what);
    }
  }

  /** Reads the settings from a node's whole configuration. */
  public static LoginSettings of(Config config) {
    Config c = config.getConfig(SECTION);
    return new LoginSettings(
        names(config, "authentication"),
        c.getString("mapping"),
        c.getInt("port"),
        c.getDuration("lifetime"),
        c.getLong("lowest-uid"),
        text(config, "volume"),
        text(config, "plugins").map(Path::of));
  }

  /** Returns the comma- or space-separated values of a key in the section. */
  public static List<String> names(Config config, String key) {
    return Arrays.stream(config.getString(SECTION + "." + key).split("[,\\s]+", -1))
        .filter(name -> !name.isEmpty())
        .distinct()
        .toList();
  }

  /** Returns the value of a key in the section, or empty if it is the empty string. */
  public static Optional<String> text(Config config, String key) {
    return Optional.of(config.getString(SECTION + "." + key)).filter(value -> !value.isEmpty());
  }

  /** Returns the value of a key in the section, or throws if it is the empty string. */
  public static String required(Config config, String key) {
    return text(config, key)
        .orElseThrow(() -> new IllegalArgumentException(SECTION + "." + key + " must be set"));
  }

  public boolean isOn() {
    return !authentication.isEmpty();
  }
}
