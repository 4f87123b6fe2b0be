package io.troupe.gateway.client;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigValue;
import java.util.Map;

/** Supplies Troupe's default settings to client programs. */
final class ClientConfigLoader {
  private static final String REFERENCE = "reference.conf";

  private ClientConfigLoader() {}

  /** Loads system properties and the program's {@code application.conf}, on top of the defaults. */
  static Config load() {
    return withDefaults(
        ConfigFactory.defaultOverrides().withFallback(ConfigFactory.defaultApplication()));
  }

  /**
   * Adds the defaults to a configuration.
   *
   * @param config may have anything from no Troupe settings to a whole {@code application.conf} of
   *     any release; library defaults in it, as from {@link ConfigFactory#load()}, yield to
   *     Troupe's
   */
  static Config complete(Config config) {
    Config own = ConfigFactory.empty();
    for (Map.Entry<String, ConfigValue> e : config.entrySet()) {
      if (!e.getValue().origin().description().contains(REFERENCE)) {
        own = own.withValue(e.getKey(), e.getValue());
      }
    }
    return withDefaults(own);
  }

  private static Config withDefaults(Config own) {
    Config defaults =
        ConfigFactory.parseResources(
            ClientConfigLoader.class,
            "application.conf",
            ConfigParseOptions.defaults().setAllowMissing(false));
    return own.withFallback(defaults).withFallback(ConfigFactory.defaultReference()).resolve();
  }
}
