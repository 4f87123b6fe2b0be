package io.troupe.node.cli.cluster;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.DiskBalance.Disk;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Tells how far the cluster is from evenly filled disks and small replica sets. */
final class BalanceReport {
  private final List<Disk> disks;
  private final long unevenBytes;
  private final LongSummaryStatistics oversized;
  private final Optional<String> pauseReason;

  BalanceReport(ClusterView view, List<PartitionStatus> partitions) {
    this.disks =
        DiskBalance.usableDisks(view).stream()
            .sorted(Comparator.comparingDouble(Disk::fill))
            .toList();
    double mean = DiskBalance.meanFill(disks);
    this.unevenBytes =
        (long)
            disks.stream()
                .filter(disk -> disk.isMuchFullerThan(disks.getFirst()))
                .mapToDouble(disk -> Math.max(0, disk.bytesAbove(mean)))
                .sum();
    Map<Integer, Long> sizes = new HashMap<>();
    partitions.forEach(p -> sizes.put(ReplicaSet.ofLog(p.partition()), p.bytes()));
    ToLongFunction<ReplicaSet> size = set -> sizes.getOrDefault(set.number(), set.recordedBytes());
    ReplicaSetBound bound = new ReplicaSetBound(view);
    this.oversized =
        view.sets().stream()
            .filter(
                set ->
                    set.redundancy().code().isEmpty()
                        && bound.isOversized(set, size.applyAsLong(set)))
            .filter(set -> disks.stream().anyMatch(disk -> !set.storesBlocks(disk.osd())))
            .mapToLong(set -> size.applyAsLong(set) - bound.bytes(set))
            .summaryStatistics();
    this.pauseReason = DiskBalance.pauseReason(view);
  }

  /** Empty for a balanced cluster. */
  Optional<String> line() {
    List<String> parts = new ArrayList<>();
    if (unevenBytes > 0) {
      parts.add(
          "disks are %.0f %% to %.0f %% full, up to %s to move"
              .formatted(
                  100 * disks.getFirst().fill(),
                  100 * disks.getLast().fill(),
                  ByteSize.format(unevenBytes)));
    }
    if (oversized.getCount() > 0) {
      parts.add(
          "%s to move out of %s"
              .formatted(
                  ByteSize.format(oversized.getSum()),
                  Pluralizer.count(oversized.getCount(), "oversized replica set")));
    }
    if (parts.isEmpty()) {
      return Optional.empty();
    }
    pauseReason.ifPresent(reason -> parts.add("paused because " + reason));
    return Optional.of("balance: " + String.join("; ", parts));
  }

  Map<String, Object> json() {
    return Map.of(
        "unevenBytes",
        unevenBytes,
        "oversizedSets",
        oversized.getCount(),
        "oversizedBytes",
        oversized.getSum(),
        "paused",
        pauseReason.isPresent());
  }
}
