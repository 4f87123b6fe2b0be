package io.troupe.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.Supplier;

/** Exports the age of each volume's newest snapshot, and of its last backup in each repository. */
record SnapshotMetricsCollector(Supplier<Map<String, SnapshotList>> byVolume, InstantSource clock)
    implements MultiCollector {
  @Override
  public MetricSnapshots collect() {
    var ages = gauge("troupe_snapshot_age_seconds", "Age of a volume's newest snapshot.");
    var intervals =
        gauge("troupe_snapshot_interval_seconds", "Interval of a volume's snapshot schedule.");
    var backups =
        gauge("troupe_backup_age_seconds", "Age of a volume's last backup in a repository.");
    byVolume
        .get()
        .forEach(
            (volume, list) -> {
              Labels labels = Labels.of("volume", volume);
              if (!list.snapshots().isEmpty()) {
                ages.dataPoint(point(labels, ageOf(list.snapshots().getLast())));
              } else if (list.schedule().isPresent()) {
                ages.dataPoint(point(labels, Double.POSITIVE_INFINITY));
              }
              list.schedule()
                  .ifPresent(
                      s -> intervals.dataPoint(point(labels, (double) s.every().toSeconds())));
              list.lastBackups()
                  .forEach(
                      (id, snapshot) ->
                          backups.dataPoint(point(labels.add("repository", id), ageOf(snapshot))));
            });
    return MetricSnapshots.of(ages.build(), intervals.build(), backups.build());
  }

  private double ageOf(SnapshotInfo snapshot) {
    return (double) Math.max(0, clock.instant().getEpochSecond() - snapshot.created().seconds());
  }

  private static GaugeSnapshot.Builder gauge(String name, String help) {
    return GaugeSnapshot.builder().name(name).help(help);
  }

  private static GaugeDataPointSnapshot point(Labels labels, double value) {
    return GaugeDataPointSnapshot.builder().labels(labels).value(value).build();
  }
}
