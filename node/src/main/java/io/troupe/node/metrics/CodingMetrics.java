package io.troupe.node.metrics;

import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.troupe.actors.replica.CodingStatus;
import java.util.Collection;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** The metrics of the coded replica sets that this OSD is master of. Sum them over all nodes. */
final class CodingMetrics {
  private CodingMetrics() {}

  static void register(PrometheusRegistry registry, Supplier<Map<Integer, CodingStatus>> sets) {
    GaugeWithCallback.builder()
        .name("troupe_coding_data_bytes")
        .help("File data of the coded replica sets that this OSD is master of.")
        .labelNames("state")
        .callback(
            c -> {
              Collection<CodingStatus> all = sets.get().values();
              c.call(sum(all, CodingStatus::waitingBytes), "waiting");
              c.call(sum(all, CodingStatus::codedBytes), "coded");
              c.call(sum(all, CodingStatus::degradedBytes), "degraded");
              c.call(sum(all, CodingStatus::unreadableBytes), "unreadable");
            })
        .register(registry);
    GaugeWithCallback.builder()
        .name("troupe_coding_shard_bytes")
        .help("Raw space of those sets' shards, on all OSDs.")
        .callback(
            c ->
                c.call(
                    sum(
                        sets.get().values(),
                        s -> s.shards().stream().mapToLong(CodingStatus.ShardUsage::bytes).sum())))
        .register(registry);
    GaugeWithCallback.builder()
        .name("troupe_coding_blocked_sets")
        .help("Those sets that cannot code, rebuild or move shards.")
        .callback(c -> c.call(sum(sets.get().values(), s -> s.blocked().isPresent() ? 1 : 0)))
        .register(registry);
  }

  private static double sum(Collection<CodingStatus> sets, ToLongFunction<CodingStatus> value) {
    return (double) sets.stream().mapToLong(value).sum();
  }
}
