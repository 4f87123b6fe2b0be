package io.troupe.s3;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The section {@code troupe.s3} of application.conf, which describes each value.
 *
 * @param host as configured, with the brackets of an IPv6 address
 */
public record S3GatewaySettings(
    String host,
    int port,
    Optional<Path> certificate,
    String domain,
    int maxConnections,
    int maxActiveKeys,
    Duration idleTimeout,
    Duration uploadExpiry) {
  public static final String SECTION = "troupe.s3";
  public static final String LISTEN = SECTION + ".listen";

  private static final Pattern ADDRESS =
      Pattern.compile("(\\[[0-9a-fA-F:.]+]|[A-Za-z0-9._-]+):([0-9]{1,5})");
  private static final int MAX_PORT = 65_535;

  /** Parses the section; throws {@link IllegalArgumentException} for an invalid value. */
  public static S3GatewaySettings of(Config section) {
    Matcher address = ADDRESS.matcher(section.getString("listen"));
    if (!address.matches() || Integer.parseInt(address.group(2)) > MAX_PORT) {
      throw new IllegalArgumentException(
          LISTEN + " must be HOST:PORT, not " + section.getString("listen"));
    }
    for (String name : List.of("max-connections", "max-active-keys")) {
      if (section.getInt(name) < 1) {
        throw new IllegalArgumentException(SECTION + "." + name + " must be at least 1");
      }
    }
    if (section.getDuration("idle-timeout").toSeconds() < 1
        || section.getDuration("upload-expiry").toHours() < 1) {
      throw new IllegalArgumentException(
          SECTION + ".idle-timeout must be at least 1s, and upload-expiry at least 1h");
    }
    return new S3GatewaySettings(
        address.group(1),
        Integer.parseInt(address.group(2)),
        Optional.of(section.getString("certificate")).filter(path -> !path.isEmpty()).map(Path::of),
        section.getString("domain").toLowerCase(Locale.ROOT),
        section.getInt("max-connections"),
        section.getInt("max-active-keys"),
        section.getDuration("idle-timeout"),
        section.getDuration("upload-expiry"));
  }
}
