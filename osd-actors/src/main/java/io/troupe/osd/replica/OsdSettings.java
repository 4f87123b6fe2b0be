package io.troupe.osd.replica;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The OSD's configuration.
 *
 * @param segmentBytes size of a segment file
 * @param reserveBytes free disk space that file data may not use
 * @param blockMapCacheBytes cache size for the block maps of clean objects, shared by all files
 * @param syncInterval maximum time until a write is synced, even without a request
 * @param maxDirtyObjects number of dirty objects in one file that triggers a sync
 * @param maxActive maximum number of running Replica entities
 * @param leaseDuration duration of the lease of a set's master
 * @param scrubInterval period in which all data is read once; zero disables scrubbing
 * @param sharesReads whether a master may redirect reads to other replicas
 * @param healBytesPerSecond rate limit of recovery
 * @param healSharePercent share of the time that recovery may take while clients use the OSD
 * @param codeAfter the age at which the data of a coded set is coded
 * @param cacheBytes the space for read-only replicas; 0 for none
 */
public record OsdSettings(
    long segmentBytes,
    long reserveBytes,
    long blockMapCacheBytes,
    Duration syncInterval,
    int maxDirtyObjects,
    int maxWaiting,
    int maxActive,
    Duration leaseDuration,
    Duration scrubInterval,
    boolean sharesReads,
    long healBytesPerSecond,
    int healSharePercent,
    Duration codeAfter,
    long cacheBytes) {
  private static final Duration MIN_SCRUB_INTERVAL = Duration.ofSeconds(10);
  private static final long MIN_HEAL_BYTES = 1 << 20;

  /** Holds the objects that are prefetched for a reader. */
  private static final long MIN_CACHE_BYTES = 64 << 20;

  private static final long MIN_SEGMENT_BYTES = 1 << 20;
  private static final long MIN_BLOCK_MAP_CACHE_BYTES = 1 << 20;

  public OsdSettings {
    if (healBytesPerSecond < MIN_HEAL_BYTES) {
      throw new IllegalArgumentException(
          "troupe.osd.heal-speed must be at least 1MiB, not " + healBytesPerSecond + " bytes");
    }
    if (cacheBytes != 0 && cacheBytes < MIN_CACHE_BYTES) {
      throw new IllegalArgumentException(
          "troupe.osd.cache-size must be 0 or at least 64MiB, not " + cacheBytes + " bytes");
    }
    if (codeAfter.isNegative()) {
      throw new IllegalArgumentException(
          "troupe.osd.code-after must not be negative, but is " + codeAfter);
    }
    if (healSharePercent < 1 || healSharePercent > 100) {
      throw new IllegalArgumentException(
          "troupe.osd.heal-time-percent must be from 1 to 100, not " + healSharePercent);
    }
    if (scrubInterval.isNegative()
        || (!scrubInterval.isZero() && scrubInterval.compareTo(MIN_SCRUB_INTERVAL) < 0)) {
      throw new IllegalArgumentException(
          "troupe.osd.scrub-interval must be 0 or at least 10s, not " + scrubInterval);
    }
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes % 4096 != 0) {
      throw new IllegalArgumentException(
          "troupe.osd.segment-size must be a multiple of 4 KiB and at least 1 MiB, not "
              + segmentBytes);
    }
    if (blockMapCacheBytes < MIN_BLOCK_MAP_CACHE_BYTES
        || blockMapCacheBytes > Runtime.getRuntime().maxMemory() / 2) {
      throw new IllegalArgumentException(
          "troupe.osd.block-map-cache must be from 1 MiB to half of the heap, not "
              + blockMapCacheBytes
              + " bytes");
    }
  }

  /** Reads {@code troupe.osd}. */
  public static OsdSettings of(Config c) {
    return new OsdSettings(
        c.getBytes("segment-size"),
        c.getBytes("reserve"),
        c.getBytes("block-map-cache"),
        c.getDuration("sync-interval"),
        c.getInt("max-dirty-objects"),
        c.getInt("max-waiting"),
        c.getInt("max-active"),
        c.getDuration("lease-duration"),
        c.getDuration("scrub-interval"),
        c.getBoolean("balance-reads"),
        c.getBytes("heal-speed"),
        c.getInt("heal-time-percent"),
        c.getDuration("code-after"),
        c.getBytes("cache-size"));
  }

  /** Returns a copy whose limit of dirty objects is at most the given number. */
  public OsdSettings withMaxDirtyObjects(int objects) {
    return new OsdSettings(
        segmentBytes,
        reserveBytes,
        blockMapCacheBytes,
        syncInterval,
        Math.min(objects, maxDirtyObjects),
        maxWaiting,
        maxActive,
        leaseDuration,
        scrubInterval,
        sharesReads,
        healBytesPerSecond,
        healSharePercent,
        codeAfter,
        cacheBytes);
  }
}
