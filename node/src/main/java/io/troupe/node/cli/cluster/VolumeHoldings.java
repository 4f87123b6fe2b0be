package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.snapshot.IntervalConverter;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * What a volume holds, and who uses it, as its servers report it.
 *
 * @param quotas the accounts that have a limit
 * @param snapshotBytes the data that only snapshots hold; empty if it is not measured
 */
record VolumeHoldings(
    long inodes,
    long usedBytes,
    TrashUsage trash,
    List<Quota> quotas,
    SnapshotList snapshots,
    Optional<Long> snapshotBytes,
    List<ClientStatus> clients) {
  private static final int MAX_LISTED = 100;
  private static final int STORES_AT_ONCE = 64;

  /**
   * Asks the metadata servers.
   *
   * @throws FsException if a partition does not answer
   */
  static VolumeHoldings fetch(TroupeAdmin admin, RegisteredVolume volume, Deadline deadline) {
    VolumeAdmin requests = admin.volume(volume.id(), deadline.remaining());
    List<PartitionId> partitions = volume.partitionIds();
    var usage = partitions.stream().map(requests::usage).toList();
    var trash = partitions.stream().map(requests::trashUsage).toList();
    var clients = admin.clients(volume.toPublic(), false);
    SnapshotList snapshots = await(requests.snapshots());
    List<Quota> quotas =
        volume.policy().features().contains(VolumeFeature.QUOTAS)
            ? Quota.sum(partitions, (partition, after) -> await(requests.quotas(partition, after)))
            : List.of();
    return new VolumeHoldings(
        usage.stream().mapToLong(u -> await(u).inodes()).sum(),
        usage.stream().mapToLong(u -> await(u).usedBytes()).sum(),
        trash.stream().map(VolumeHoldings::await).reduce(TrashUsage.NONE, TrashUsage::plus),
        quotas.stream().filter(q -> !q.limit().isNone()).toList(),
        snapshots,
        snapshots.snapshots().isEmpty() ? Optional.of(0L) : Optional.empty(),
        clients.toCompletableFuture().join());
  }

  private static <T> T await(CompletionStage<Result<T>> reply) {
    return reply.toCompletableFuture().join().orThrow();
  }

  VolumeHoldings withSnapshotBytes(long bytes) {
    return new VolumeHoldings(
        inodes, usedBytes, trash, quotas, snapshots, Optional.of(bytes), clients);
  }

  /** Has every store scan its snapshot versions; empty if that does not end by the deadline. */
  static Optional<Long> measureSnapshots(
      VolumeAdmin requests, ClusterView view, Deadline deadline) {
    record Scan(OsdId store, Optional<byte[]> position) {}
    Deque<Scan> waiting = new ArrayDeque<>();
    view.stores().forEach(store -> waiting.add(new Scan(store, Optional.empty())));
    long bytes = 0;
    while (!waiting.isEmpty()) {
      Map<OsdId, CompletableFuture<Result<StoreSnapshotRequest.Measured>>> asked = new HashMap<>();
      while (!waiting.isEmpty() && asked.size() < STORES_AT_ONCE) {
        Scan scan = waiting.remove();
        if (view.canServe(scan.store())) {
          asked.put(
              scan.store(),
              requests
                  .measureSnapshots(scan.store(), scan.position())
                  .toCompletableFuture()
                  .completeOnTimeout(
                      Result.failed(Errno.ETIMEDOUT),
                      deadline.remaining().toMillis(),
                      TimeUnit.MILLISECONDS));
        }
      }
      for (var reply : asked.entrySet()) {
        if (!(reply.getValue().join()
            instanceof Result.Ok<StoreSnapshotRequest.Measured>(var page))) {
          return Optional.empty();
        }
        bytes += page.heldBytes();
        page.next().ifPresent(next -> waiting.add(new Scan(reply.getKey(), Optional.of(next))));
      }
    }
    return Optional.of(bytes);
  }

  /** Describes the snapshots and the trash; empty if the volume has neither. */
  Optional<String> line(String volume) {
    List<String> parts = new ArrayList<>();
    int count = snapshots.snapshots().size();
    if (count > 0) {
      parts.add(
          "%s %s %s"
              .formatted(
                  Pluralizer.count(count, "snapshot"),
                  count == 1 ? "holds" : "hold",
                  snapshotBytes
                      .map(ByteSize::format)
                      .orElse("an amount that was not measured in time")));
    }
    if (trash.retention().isPositive()) {
      parts.add(
          "the trash holds %s in %s for %s"
              .formatted(
                  ByteSize.format(trash.bytes()),
                  Pluralizer.count(trash.inodes(), "item"),
                  IntervalConverter.format(trash.retention())));
    }
    return parts.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "volume %s has %s of files; %s"
                .formatted(volume, ByteSize.format(usedBytes), String.join("; ", parts)));
  }

  Map<String, Object> json() {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("inodes", inodes);
    all.put("usedBytes", usedBytes);
    all.put(
        "trash",
        Map.of(
            "retentionSeconds", trash.retention().toSeconds(),
            "inodes", trash.inodes(),
            "bytes", trash.bytes()));
    all.put("snapshots", snapshotsJson());
    all.put(
        "quotas",
        quotas.stream()
            .sorted(Comparator.comparingDouble(q -> -usedShare(q)))
            .limit(MAX_LISTED)
            .map(VolumeHoldings::json)
            .toList());
    all.put("clientCount", clients.size());
    all.put("clients", clients.stream().limit(MAX_LISTED).map(VolumeHoldings::json).toList());
    return all;
  }

  private Map<String, Object> snapshotsJson() {
    Map<String, Object> all = new LinkedHashMap<>();
    List<SnapshotInfo> taken = snapshots.snapshots();
    all.put("count", taken.size());
    snapshotBytes.ifPresent(bytes -> all.put("bytes", bytes));
    if (!taken.isEmpty()) {
      all.put("newest", timeOf(taken.getLast()));
    }
    all.put(
        "backups",
        snapshots.lastBackups().entrySet().stream()
            .map(e -> Map.of("repository", e.getKey(), "time", timeOf(e.getValue())))
            .toList());
    return all;
  }

  private static String timeOf(SnapshotInfo snapshot) {
    return Instant.ofEpochSecond(snapshot.created().seconds()).toString();
  }

  private static double usedShare(Quota q) {
    return Math.max(
        q.limit().bytes() == 0 ? 0 : (double) q.used().bytes() / q.limit().bytes(),
        q.limit().files() == 0 ? 0 : (double) q.used().files() / q.limit().files());
  }

  private static Map<String, Object> json(Quota q) {
    return Map.of(
        "kind", q.account().kind().name().toLowerCase(Locale.ROOT),
        "id", q.account().id(),
        "usedBytes", q.used().bytes(),
        "limitBytes", q.limit().bytes(),
        "usedFiles", q.used().files(),
        "limitFiles", q.limit().files());
  }

  private static Map<String, Object> json(ClientStatus c) {
    return Map.of(
        "id", c.id(),
        "label", c.label(),
        "silentMillis", c.silentMillis(),
        "openFiles", c.openFiles(),
        "locks", c.lockCount(),
        "waiters", c.waiters());
  }
}
