package io.troupe.transport;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;

/** Builds stream settings from a test's overrides and suitable defaults. */
final class ObjectStreamSettingsFixture {
  private static final String DEFAULTS =
      """
      directory = "/dev/shm"
      window = 6MiB
      window-requests = 64
      max-queued = 4096
      request-timeout = 5s
      silence = 2s
      connect-timeout = 2s
      send-timeout = 1s
      keep-idle = 1m
      max-peers = 1024
      memory = 64MiB
      mtu = 1408
      udp-offload = on
      """;

  private ObjectStreamSettingsFixture() {}

  static ObjectStreamSettings of(String overrides) {
    return ObjectStreamSettings.of(config(overrides));
  }

  static Config config(String overrides) {
    return ConfigFactory.parseString(overrides).withFallback(ConfigFactory.parseString(DEFAULTS));
  }
}
