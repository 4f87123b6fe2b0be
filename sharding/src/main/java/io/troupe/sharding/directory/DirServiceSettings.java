package io.troupe.sharding.directory;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The DIR's timeouts and limits.
 *
 * @param offlineAfter silence after which a service is offline
 * @param forgetAfter silence after which a service that holds no data is dropped
 * @param maxServices maximum number of registered services
 * @param balanceInterval minimum interval between master moves for load balancing; zero disables
 *     them
 * @param replaceAfter silence after which an OSD is replaced in its sets
 */
public record DirServiceSettings(
    Duration offlineAfter,
    Duration forgetAfter,
    int maxServices,
    Duration balanceInterval,
    Duration replaceAfter) {
  public DirServiceSettings {
    if (maxServices < 1) {
      throw new IllegalArgumentException("maxServices must be positive: " + maxServices);
    }
  }

  /** Reads the settings from the {@code troupe} section. */
  public static DirServiceSettings of(Config troupe) {
    Config c = troupe.getConfig("directory");
    return new DirServiceSettings(
        c.getDuration("offline-after"),
        c.getDuration("forget-after"),
        c.getInt("max-services"),
        c.getDuration("balance-interval"),
        troupe.getDuration("osd.replace-after"));
  }
}
