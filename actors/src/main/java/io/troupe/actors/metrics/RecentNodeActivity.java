package io.troupe.actors.metrics;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;

/** Collects a node's {@link NodeActivity}. Thread-safe. */
public final class RecentNodeActivity {
  private static final int MAX_REPORTED = 100;
  private static final int MAX_LABEL_CHARS = 200;

  private enum Service {
    METADATA,
    DATA
  }

  private final LongSupplier nanoClock;
  private final RecentLoads<Service> services = new RecentLoads<>();
  private final RecentLoads<VolumeId> volumes = new RecentLoads<>();
  private final RecentLoads<FileId> files = new RecentLoads<>();
  private final RecentLoads<NodeActivity.Client> clients = new RecentLoads<>();

  public RecentNodeActivity(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  public void addMetadata(VolumeId volume, long nanos) {
    long now = nanoClock.getAsLong();
    services.add(now, Service.METADATA, 1, nanos, 0, 0);
    volumes.add(now, volume, 1, nanos, 0, 0);
  }

  /** Counts a request that this node has served from its disk. */
  public void addData(long nanos, long readBytes, long writtenBytes) {
    services.add(nanoClock.getAsLong(), Service.DATA, 1, nanos, readBytes, writtenBytes);
  }

  /** Attributes a request to its file, whichever member of the replica set serves it. */
  public void addToFile(FileId file, long nanos, long readBytes, long writtenBytes) {
    long now = nanoClock.getAsLong();
    volumes.add(now, file.volume(), 1, nanos, readBytes, writtenBytes);
    files.add(now, file, 1, nanos, readBytes, writtenBytes);
  }

  /** Counts a client's own report. */
  public void addClient(VolumeId volume, long id, String label, Load load) {
    clients.add(
        nanoClock.getAsLong(),
        new NodeActivity.Client(
            volume, id, label.substring(0, Math.min(label.length(), MAX_LABEL_CHARS))),
        Math.max(0, load.operations()),
        0,
        Math.max(0, load.readBytes()),
        Math.max(0, load.writtenBytes()));
  }

  public NodeActivity report() {
    long now = nanoClock.getAsLong();
    Map<Service, Load> totals = services.sums(now);
    return new NodeActivity(
        totals.getOrDefault(Service.METADATA, Load.NONE),
        totals.getOrDefault(Service.DATA, Load.NONE),
        busiest(volumes.sums(now), NodeActivity.OfVolume::new),
        busiest(files.sums(now), NodeActivity.OfFile::new),
        busiest(clients.sums(now), NodeActivity.OfClient::new));
  }

  private static <K, T> List<T> busiest(Map<K, Load> loads, BiFunction<K, Load, T> item) {
    return RecentLoads.busiest(loads, MAX_REPORTED).stream()
        .map(e -> item.apply(e.getKey(), e.getValue()))
        .toList();
  }
}
