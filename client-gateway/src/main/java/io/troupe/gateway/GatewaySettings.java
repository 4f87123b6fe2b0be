package io.troupe.gateway;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The client settings in {@code troupe.gateway}.
 *
 * @param requestTimeout time until a request fails with EIO; 100 ms to 10 min
 * @param metadataAttempt time until an unanswered metadata request is retried; 10 ms to 10 min
 * @param metadataTimeout time until those retries end with EIO; from one attempt to 1 h
 * @param contentTimeout time until reads, writes and syncs on an unresponsive OSD fail with EIO;
 *     from the request timeout to 1 h
 * @param diskTimeout the corresponding time if the OSD responds but its disk is slow; from the
 *     content timeout to 1 h
 * @param volumeTimeout timeout for creating and removing volumes; from the request timeout to 1 h
 * @param reportInterval how often the sizes of files being written are reported to the MRC; 10 ms
 *     to 1 h
 * @param staleness maximum staleness of relaxed reads; 100 ms to 1 h
 * @param unsyncedMemoryBytes memory for copies of unsynced writes, which are replayed if an OSD is
 *     lost; 0 (none) to 64 GiB
 * @param clientHost the address at which nodes of release 0.2 reach a trusted client
 * @param isHard whether calls wait indefinitely instead of timing out
 */
public record GatewaySettings(
    Duration requestTimeout,
    Duration metadataAttempt,
    Duration metadataTimeout,
    Duration contentTimeout,
    Duration diskTimeout,
    Duration volumeTimeout,
    Duration reportInterval,
    Duration staleness,
    long unsyncedMemoryBytes,
    String clientHost,
    boolean isHard) {
  private static final long MAX_UNSYNCED_MEMORY_BYTES = 64L << 30;

  public GatewaySettings {
    requireInRange(
        "request-timeout", requestTimeout, Duration.ofMillis(100), Duration.ofMinutes(10));
    requireInRange(
        "metadata-attempt", metadataAttempt, Duration.ofMillis(10), Duration.ofMinutes(10));
    requireInRange("metadata-timeout", metadataTimeout, metadataAttempt, Duration.ofHours(1));
    requireInRange("content-timeout", contentTimeout, requestTimeout, Duration.ofHours(1));
    requireInRange("disk-timeout", diskTimeout, contentTimeout, Duration.ofHours(1));
    requireInRange("volume-timeout", volumeTimeout, requestTimeout, Duration.ofHours(1));
    requireInRange("report-interval", reportInterval, Duration.ofMillis(10), Duration.ofHours(1));
    requireInRange("staleness", staleness, Duration.ofMillis(100), Duration.ofHours(1));
    if (unsyncedMemoryBytes < 0 || unsyncedMemoryBytes > MAX_UNSYNCED_MEMORY_BYTES) {
      throw new IllegalArgumentException(
          "troupe.gateway.unsynced-memory must be 0 to %d MiB, not %d bytes"
              .formatted(MAX_UNSYNCED_MEMORY_BYTES >> 20, unsyncedMemoryBytes));
    }
    if (clientHost.isBlank()) {
      throw new IllegalArgumentException("troupe.gateway.client-host must not be empty");
    }
  }

  private static void requireInRange(String key, Duration value, Duration min, Duration max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "troupe.gateway.%s must be %d ms to %d ms, not %d ms"
              .formatted(key, min.toMillis(), max.toMillis(), value.toMillis()));
    }
  }

  /** Reads {@code troupe.gateway}. */
  public static GatewaySettings of(Config c) {
    Duration contentTimeout = c.getDuration("content-timeout");
    Duration diskTimeout = c.getDuration("disk-timeout");
    return new GatewaySettings(
        c.getDuration("request-timeout"),
        c.getDuration("metadata-attempt"),
        c.getDuration("metadata-timeout"),
        contentTimeout,
        // An older configuration may raise content-timeout without setting disk-timeout.
        diskTimeout.compareTo(contentTimeout) < 0 ? contentTimeout : diskTimeout,
        c.getDuration("volume-timeout"),
        c.getDuration("report-interval"),
        c.getDuration("staleness"),
        c.getBytes("unsynced-memory"),
        c.getString("client-host"),
        c.hasPath("hard") && c.getBoolean("hard"));
  }
}
