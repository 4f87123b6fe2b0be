package io.troupe.mrc.volume;

import io.troupe.actors.volume.MetadataDurability;
import java.time.Duration;

/** Creates {@link MrcSettings} instances with defaults for tests. */
public final class MrcSettingsFixtures {
  private MrcSettingsFixtures() {}

  public static MrcSettings create(
      int maxBatch,
      int maxPending,
      int maxConcurrentReaps,
      Duration reapInterval,
      Duration leaseDuration,
      Duration requestTimeout,
      int maxActiveVolumes,
      int maxActiveFiles) {
    return new MrcSettings(
        maxBatch,
        maxPending,
        maxConcurrentReaps,
        reapInterval,
        leaseDuration,
        requestTimeout,
        maxActiveVolumes,
        maxActiveFiles,
        MetadataDurability.ALWAYS,
        Duration.ofSeconds(15),
        Duration.ofSeconds(30),
        ClientSessionTimeouts.DEFAULT);
  }
}
