package io.troupe.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.FileSystemOperationKind;
import io.troupe.actors.metrics.OperationOutcomeCategory;
import io.troupe.actors.metrics.OperationStats;

/**
 * Exports the operations of a node's {@link ClientOperationMetrics}. Every series exists from the
 * start.
 */
final class OperationMetricsCollector implements MultiCollector {
  private final ClientOperationMetrics activity;

  OperationMetricsCollector(ClientOperationMetrics activity) {
    this.activity = activity;
  }

  @Override
  public MetricSnapshots collect() {
    var counts =
        CounterSnapshot.builder()
            .name("troupe_operations")
            .help("File system operations that this node has answered.");
    var latencies =
        HistogramSnapshot.builder()
            .name("troupe_operation_duration_seconds")
            .help("Time that this node took to answer an operation.");
    for (FileSystemOperationKind kind : FileSystemOperationKind.values()) {
      OperationStats stats = activity.stats(kind);
      Labels labels = Labels.of("operation", MetricsServer.label(kind));
      for (OperationOutcomeCategory outcome : OperationOutcomeCategory.values()) {
        counts.dataPoint(
            CounterDataPointSnapshot.builder()
                .labels(labels.add("outcome", MetricsServer.label(outcome)))
                .value((double) stats.count(outcome))
                .build());
      }
      latencies.dataPoint(
          HistogramDataPointSnapshot.builder()
              .labels(labels)
              .classicHistogramBuckets(
                  ClassicHistogramBuckets.of(OperationStats.boundsSeconds(), stats.bucketCounts()))
              .sum(stats.totalSeconds())
              .build());
    }
    return MetricSnapshots.of(counts.build(), latencies.build());
  }
}
