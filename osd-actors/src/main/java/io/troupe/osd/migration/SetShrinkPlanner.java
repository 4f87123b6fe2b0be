package io.troupe.osd.migration;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides how much data leaves the replica sets that an OSD serves. A set starts to shrink well
 * above its bound, and continues down to the bound. Pure, and not thread-safe.
 */
public final class SetShrinkPlanner {
  private final Set<Integer> shrinking = new HashSet<>();

  /** Whether a set has a member that needs a replacement. */
  public static boolean isDegraded(ClusterView view, ReplicaSet set) {
    return set.keepers().members().stream()
        .filter(set::storesBlocks)
        .anyMatch(
            osd -> view.service(osd).map(s -> s.gone() || s.record().isGivenUp()).orElse(true));
  }

  /** Returns the bytes that should leave a set now. */
  long excessBytes(ClusterView view, ReplicaSet set, long sizeBytes) {
    ReplicaSetBound bound = new ReplicaSetBound(view);
    long excess = sizeBytes - bound.bytes(set);
    // The members of a coded set hold only the data that waits to be coded.
    if (excess <= 0 || set.redundancy().code().isPresent()) {
      shrinking.remove(set.number());
      return 0;
    }
    List<DiskBalance.Disk> others =
        DiskBalance.usableDisks(view).stream()
            .filter(d -> !set.keepers().members().contains(d.osd()) || !set.storesBlocks(d.osd()))
            .toList();
    boolean isDegraded = isDegraded(view, set);
    if (bound.isOversized(set, sizeBytes)
        || (isDegraded && others.stream().noneMatch(d -> hasRoom(d, sizeBytes)))) {
      shrinking.add(set.number());
    }
    // Without another OSD, smaller sets could move nowhere either.
    if (!shrinking.contains(set.number()) || others.isEmpty()) {
      return 0;
    }
    boolean waits =
        isDegraded
            ? others.stream().anyMatch(d -> set.replicas().contains(d.osd()) && hasRoom(d, 0))
            : DiskBalance.pauseReason(view).isPresent() || sharesADiskWithBackfill(view, set);
    return waits ? 0 : excess;
  }

  private static boolean hasRoom(DiskBalance.Disk disk, long bytes) {
    return disk.freeBytes() - bytes > ReplicaSetBound.ofDisk(disk.capacityBytes());
  }

  private static boolean sharesADiskWithBackfill(ClusterView view, ReplicaSet set) {
    return !Collections.disjoint(DiskBalance.backfillingOsds(view), set.replicas());
  }
}
