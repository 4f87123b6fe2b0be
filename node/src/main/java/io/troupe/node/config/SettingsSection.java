package io.troupe.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.fuse.FuseSettings;
import io.troupe.gateway.GatewaySettings;
import io.troupe.lease.LeaseSettings;
import io.troupe.mrc.volume.MrcSettings;
import io.troupe.node.login.LoginSettings;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.s3.S3GatewaySettings;
import io.troupe.sharding.DirServiceReplicaCount;
import io.troupe.sharding.directory.DirServiceSettings;
import io.troupe.transport.ObjectStreamSettings;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of one component. Each section is validated before anything starts, so that an error
 * can name where the invalid value was set.
 */
public enum SettingsSection {
  NODE("troupe.node"),
  SECURITY("troupe.tls"),
  LOGIN(LoginSettings.SECTION),
  LEASES("troupe.lease"),
  DIRECTORY("troupe.directory"),
  DURABILITY("troupe.mrc"),
  METADATA("troupe.mrc"),
  CONTENT("troupe.osd"),
  STREAMS("troupe.stream"),
  CLIENT("troupe.gateway"),
  MOUNT("troupe.fuse"),
  S3(S3GatewaySettings.SECTION);

  private static final Logger LOG = LoggerFactory.getLogger(SettingsSection.class);
  private static final int MAX_PORT = 65_535;

  /** Bounded because every node stores the zones of all nodes. */
  private static final int MAX_ZONE_LENGTH = 100;

  private final String section;

  SettingsSection(String section) {
    this.section = section;
  }

  /** Parses the section as its component does, and throws for an invalid value. */
  private Object parse(Config c) {
    return switch (this) {
      case NODE -> node(c);
      case SECURITY -> SecurityMode.of(c);
      case LOGIN -> LoginSettings.of(c);
      case LEASES -> LeaseSettings.of(c.getConfig(section));
      case DIRECTORY ->
          List.of(DirServiceReplicaCount.of(c), DirServiceSettings.of(c.getConfig("troupe")));
      case DURABILITY ->
          List.of(
              MetadataDurability.of(c.getConfig(section)),
              MetadataDurability.syncInterval(c.getConfig(section)));
      case METADATA -> MrcSettings.of(c.getConfig("troupe"));
      case CONTENT -> OsdSettings.of(c.getConfig(section));
      case STREAMS -> ObjectStreamSettings.of(c.getConfig(section));
      case CLIENT ->
          List.of(GatewaySettings.of(c.getConfig(section)), NodeLabels.site(c, section + ".site"));
      case S3 -> S3GatewaySettings.of(c.getConfig(section));
      case MOUNT -> FuseSettings.parse(c.getConfig(section), "any");
    };
  }

  private static Object node(Config c) {
    int port = c.getInt("troupe.node.port");
    if (port < 0 || port > MAX_PORT) {
      throw new IllegalArgumentException(
          "troupe.node.port must be at most " + MAX_PORT + ", not " + port);
    }
    String metrics = c.getString("troupe.node.metrics");
    if (!metrics.isEmpty() && !metrics.matches(".+:[0-9]{1,5}")) {
      throw new IllegalArgumentException("troupe.node.metrics must be HOST:PORT, not " + metrics);
    }
    String zone = c.getString("troupe.node.zone");
    if (zone.length() > MAX_ZONE_LENGTH || zone.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "troupe.node.zone must have at most "
              + MAX_ZONE_LENGTH
              + " characters and no control characters");
    }
    var unused = NodeLabels.of(c);
    return port;
  }

  /**
   * Validates the section.
   *
   * @throws ConfigurationException for a value that is out of range, naming where it was set
   */
  public void check(Config config) {
    try {
      LOG.debug("part={} settings={}", this, parse(config));
    } catch (IllegalArgumentException | ArithmeticException | ConfigException e) {
      String reason =
          e instanceof ArithmeticException ? "too large" : String.valueOf(e.getMessage());
      List<String> relevantOverrides = relevantOverrides(config, reason);
      // Only overrides are reported here. A component reports a missing setting when it needs it.
      if (!relevantOverrides.isEmpty()) {
        throw new ConfigurationException(
            (reason.contains("troupe.") ? reason : section + ": " + reason)
                + " ("
                + String.join(", ", relevantOverrides)
                + ")",
            e);
      }
    }
  }

  /**
   * Describes the overridden settings that the message mentions, or else all overrides in this
   * section.
   */
  private List<String> relevantOverrides(Config config, String reason) {
    Map<String, String> all = new TreeMap<>();
    config.getConfig("troupe").entrySet().stream()
        .filter(e -> !SettingOrigin.isDefault(e.getValue()))
        .filter(e -> !SettingAliases.isAlias("troupe." + e.getKey()))
        .forEach(e -> all.put("troupe." + e.getKey(), SettingOrigin.of(e.getValue())));
    Set<String> words = new HashSet<>(List.of(reason.split("[^a-z-]+", -1)));
    List<String> named =
        describeOrigins(all, key -> words.contains(key.substring(key.lastIndexOf('.') + 1)));
    return named.isEmpty() ? describeOrigins(all, key -> key.startsWith(section + ".")) : named;
  }

  private static List<String> describeOrigins(Map<String, String> all, Predicate<String> filter) {
    return all.entrySet().stream()
        .filter(e -> filter.test(e.getKey()))
        .map(e -> e.getKey() + " is set in " + e.getValue())
        .toList();
  }
}
