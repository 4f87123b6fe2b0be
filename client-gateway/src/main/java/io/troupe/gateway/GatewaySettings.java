package io.troupe.gateway;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * Of gateways and clients.
 *
 * @param requestTimeout after which a request fails with EIO; 100 ms to 10 min
 * @param metadataAttempt after which a Volume that did not answer is asked again; 10 ms to 10 min
 * @param metadataTimeout after which that ends with EIO; not less than an attempt, up to 1 h
 * @param contentTimeout after which reads, writes and syncs of content that an OSD does not answer
 *     end with EIO; not less than the request timeout, up to 1 h
 * @param diskTimeout the same where the OSD is there, and its disk is slow; not less, up to 1 h
 * @param volumeTimeout for making and removing volumes; not less than the request timeout, up to 1
 *     h
 * @param reportInterval how often sizes of files being written are told to the MRC; 10 ms to 1 h
 * @param staleness how old relaxed reads may be; 100 ms to 1 h
 * @param unsyncedMemoryBytes for copies of what no sync has covered, to be written again where an
 *     OSD is lost; 0 to keep none, up to 64 GiB
 * @param clientHost the address at which nodes of release 0.2 reach a trusted client
 * @param isHard no timeout ends a call: it waits until it is answered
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
  private static final long MOST_MEMORY = 64L << 30;

  public GatewaySettings {
    within("request-timeout", requestTimeout, Duration.ofMillis(100), Duration.ofMinutes(10));
    within("metadata-attempt", metadataAttempt, Duration.ofMillis(10), Duration.ofMinutes(10));
    within("metadata-timeout", metadataTimeout, metadataAttempt, Duration.ofHours(1));
    within("content-timeout", contentTimeout, requestTimeout, Duration.ofHours(1));
    within("disk-timeout", diskTimeout, contentTimeout, Duration.ofHours(1));
    within("volume-timeout", volumeTimeout, requestTimeout, Duration.ofHours(1));
    within("report-interval", reportInterval, Duration.ofMillis(10), Duration.ofHours(1));
    within("staleness", staleness, Duration.ofMillis(100), Duration.ofHours(1));
    if (unsyncedMemoryBytes < 0 || unsyncedMemoryBytes > MOST_MEMORY) {
      throw new IllegalArgumentException(
          "troupe.gateway.unsynced-memory must be 0 to %d MiB, not %d bytes"
              .formatted(MOST_MEMORY >> 20, unsyncedMemoryBytes));
    }
    if (clientHost.isBlank()) {
      throw new IllegalArgumentException("troupe.gateway.client-host must not be empty");
    }
  }

  /** Of a client whose calls fail when their time is over. */
  public GatewaySettings(
      Duration requestTimeout,
      Duration metadataAttempt,
      Duration metadataTimeout,
      Duration contentTimeout,
      Duration diskTimeout,
      Duration volumeTimeout,
      Duration reportInterval,
      Duration staleness,
      long unsyncedMemoryBytes,
      String clientHost) {
    this(
        requestTimeout,
        metadataAttempt,
        metadataTimeout,
        contentTimeout,
        diskTimeout,
        volumeTimeout,
        reportInterval,
        staleness,
        unsyncedMemoryBytes,
        clientHost,
        false);
  }

  private static void within(String key, Duration value, Duration least, Duration most) {
    if (value.compareTo(least) < 0 || value.compareTo(most) > 0) {
      throw new IllegalArgumentException(
          "troupe.gateway.%s must be %d ms to %d ms, not %d ms"
              .formatted(key, least.toMillis(), most.toMillis(), value.toMillis()));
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
        // Who has set the former long ago may not know of the latter.
        diskTimeout.compareTo(contentTimeout) < 0 ? contentTimeout : diskTimeout,
        c.getDuration("volume-timeout"),
        c.getDuration("report-interval"),
        c.getDuration("staleness"),
        c.getBytes("unsynced-memory"),
        c.getString("client-host"),
        c.hasPath("hard") && c.getBoolean("hard"));
  }
}
