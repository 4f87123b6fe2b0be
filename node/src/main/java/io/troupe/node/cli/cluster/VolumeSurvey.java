package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The part of a {@link ClusterReport} that asks every partition and store. It changes slowly, so
 * the console repeats it less often.
 */
public final class VolumeSurvey {
  public static final VolumeSurvey NONE = new VolumeSurvey(Map.of(), DataLocations.NONE, List.of());

  private static final Duration TIME_LIMIT = Duration.ofSeconds(4);
  private static final int VOLUMES_AT_ONCE = 16;

  /** Lacks the volumes that did not answer in time. */
  final Map<VolumeId, VolumeHoldings> holdings;

  final DataLocations locations;
  final List<String> warnings;

  private VolumeSurvey(
      Map<VolumeId, VolumeHoldings> holdings, DataLocations locations, List<String> warnings) {
    this.holdings = holdings;
    this.locations = locations;
    this.warnings = warnings;
  }

  public static VolumeSurvey fetch(CliConnection troupe) throws InterruptedException {
    ClusterView view = troupe.await(troupe.admin().clusterView());
    ClusterPolicies policies = troupe.await(troupe.admin().policies());
    Map<VolumeId, VolumeHoldings> holdings = new ConcurrentHashMap<>();
    Deadline deadline = Deadline.after(TIME_LIMIT);
    ExecutorService threads =
        Executors.newFixedThreadPool(VOLUMES_AT_ONCE, Thread.ofVirtual().factory());
    try {
      for (RegisteredVolume volume : view.volumes()) {
        if (canAnswer(view, volume)) {
          // A failure leaves the volume out.
          var unused =
              threads.submit(
                  () ->
                      holdings.put(
                          volume.id(), VolumeHoldings.fetch(troupe.admin(), volume, deadline)));
        }
      }
      threads.shutdown();
      List<String> warnings = LostAndFoundWarnings.fetch(troupe, view);
      DataLocations locations = SiteReport.fetchLocations(troupe, view, policies);
      boolean unused =
          threads.awaitTermination(deadline.remaining().toMillis(), TimeUnit.MILLISECONDS);
      return new VolumeSurvey(Map.copyOf(holdings), locations, warnings);
    } finally {
      threads.shutdownNow();
    }
  }

  /** Returns the data that only snapshots hold, for the volumes that are measured in this time. */
  public Map<VolumeId, Long> measureSnapshots(CliConnection troupe, Duration limit)
      throws InterruptedException {
    Map<VolumeId, Long> bytes = new HashMap<>();
    Deadline deadline = Deadline.after(limit);
    for (var volume : holdings.entrySet()) {
      if (volume.getValue().snapshotBytes().isEmpty() && !deadline.hasExpired()) {
        VolumeHoldings.measureSnapshots(
                troupe.admin().volume(volume.getKey(), limit),
                troupe.await(troupe.admin().clusterView()),
                deadline)
            .ifPresent(sum -> bytes.put(volume.getKey(), sum));
      }
    }
    return bytes;
  }

  /** Adds the result of {@link #measureSnapshots}, which may be that of an earlier survey. */
  public VolumeSurvey with(Map<VolumeId, Long> snapshotBytes) {
    Map<VolumeId, VolumeHoldings> all = new HashMap<>(holdings);
    snapshotBytes.forEach(
        (volume, bytes) ->
            all.computeIfPresent(
                volume, (_, h) -> h.snapshotBytes().isPresent() ? h : h.withSnapshotBytes(bytes)));
    return new VolumeSurvey(all, locations, warnings);
  }

  private static boolean canAnswer(ClusterView view, RegisteredVolume volume) {
    return ClusterFeature.TRASH.isEnabled(view)
        && volume.state() == VolumeRecord.State.ACTIVE
        && volume.partitions().stream().allMatch(p -> p.spare(view::isOnline) >= 0);
  }
}
