package io.troupe.node.metrics;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.osd.cache.CacheCounters;

/** The metrics of an OSD's cache of read-only replicas. */
final class CacheMetrics {
  private CacheMetrics() {}

  static void register(PrometheusRegistry registry, CacheCounters cache) {
    GaugeWithCallback.builder()
        .name("troupe_cache_bytes")
        .help("Disk space of this OSD's read-only replicas.")
        .labelNames("state")
        .callback(
            c -> {
              c.call((double) cache.pinnedBytes(), "pinned");
              c.call((double) cache.unpinnedBytes(), "unpinned");
            })
        .register(registry);
    CounterWithCallback.builder()
        .name("troupe_cache_fetched_bytes_total")
        .help("Data that the cache has fetched.")
        .labelNames("source")
        .callback(
            c -> {
              c.call((double) cache.bytesFromMasters(), "master");
              c.call((double) cache.bytesFromPeers(), "peer");
            })
        .register(registry);
    CounterWithCallback.builder()
        .name("troupe_cache_served_bytes_total")
        .help("Data that the cache has sent to clients and other caches.")
        .callback(c -> c.call((double) cache.servedBytes()))
        .register(registry);
    CounterWithCallback.builder()
        .name("troupe_cache_damaged_objects_total")
        .help("Cached objects that could not be read, and were discarded.")
        .callback(c -> c.call((double) cache.damagedObjects()))
        .register(registry);
  }
}
