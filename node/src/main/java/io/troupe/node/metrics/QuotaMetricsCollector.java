package io.troupe.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Exports the limits of quotas and their use. */
final class QuotaMetricsCollector implements MultiCollector {
  /** Bounds the number of series. The fullest quotas are kept, so that alerts still fire. */
  static final int MAX_QUOTAS = 1000;

  private record Row(String volume, Quota quota) {
    double fullness() {
      return Math.max(fullness(Amount::bytes), fullness(Amount::files));
    }

    private double fullness(ToLongFunction<Amount> unit) {
      long limit = unit.applyAsLong(quota.limit());
      return limit == 0 ? 0 : (double) unit.applyAsLong(quota.used()) / limit;
    }

    Labels labels() {
      Account account = quota.account();
      return Labels.of(
          "volume",
          volume,
          "kind",
          MetricsServer.label(account.kind()),
          "id",
          Long.toString(account.id()));
    }
  }

  private final Supplier<Map<String, List<Quota>>> byVolume;

  QuotaMetricsCollector(Supplier<Map<String, List<Quota>>> byVolume) {
    this.byVolume = byVolume;
  }

  @Override
  public MetricSnapshots collect() {
    List<Row> rows =
        byVolume.get().entrySet().stream()
            .flatMap(e -> e.getValue().stream().map(quota -> new Row(e.getKey(), quota)))
            .sorted(Comparator.comparingDouble((Row row) -> -row.fullness()))
            .limit(MAX_QUOTAS)
            .toList();
    MetricSnapshots.Builder all = MetricSnapshots.builder();
    add(all, rows, "bytes", Amount::bytes);
    add(all, rows, "files", Amount::files);
    return all.build();
  }

  private static void add(
      MetricSnapshots.Builder all, List<Row> rows, String name, ToLongFunction<Amount> unit) {
    var used = GaugeSnapshot.builder().name("troupe_quota_used_" + name).help("Use of a quota.");
    var limits =
        GaugeSnapshot.builder().name("troupe_quota_limit_" + name).help("Limit of a quota.");
    for (Row row : rows) {
      long limit = unit.applyAsLong(row.quota().limit());
      if (limit > 0) {
        limits.dataPoint(point(row, limit));
        used.dataPoint(point(row, unit.applyAsLong(row.quota().used())));
      }
    }
    all.metricSnapshot(used.build()).metricSnapshot(limits.build());
  }

  private static GaugeDataPointSnapshot point(Row row, long value) {
    return GaugeDataPointSnapshot.builder().labels(row.labels()).value((double) value).build();
  }
}
