package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A change that the client completes before the MRC has it, with the resulting cache entries. */
public final class PredictedMetadataChange {
  /**
   * The quota that a change takes.
   *
   * @param inode the file that grows, or the directory of the new inode
   */
  public record Cost(long inode, InodeQuotaOwnership scope, Amount amount) {
    /** False if the mount does not know the cluster's number of the owner or group. */
    public boolean hasKnownScope() {
      return scope.uid() != WriteBackPermissionPredictor.UNKNOWN
          && scope.gid() != WriteBackPermissionPredictor.UNKNOWN;
    }
  }

  private final BufferedMetadataChange change;
  private final Optional<Cost> cost;

  /** The attributes after the change, beginning with those of its main inode. */
  final List<Attributes> inodes;

  final List<DelegatedMetadataTable.Entry> entries;
  private final List<Long> cacheKeys = new ArrayList<>(6);

  PredictedMetadataChange(
      BufferedMetadataChange change,
      List<Attributes> inodes,
      List<DelegatedMetadataTable.Entry> entries,
      Optional<Cost> cost) {
    this.cost = cost;
    this.change = change;
    this.inodes = inodes;
    this.entries = entries;
    inodes.forEach(a -> cacheKeys.add(a.inode()));
    entries.forEach(e -> cacheKeys.add(DelegationCacheKeys.ofName(e.directory(), e.name())));
  }

  public Optional<Cost> cost() {
    return cost;
  }

  public BufferedMetadataChange change() {
    return change;
  }

  /** Returns the attributes of the inode that is created, linked, renamed or changed. */
  public Attributes attributes() {
    return inodes.getFirst();
  }

  /** Returns the cache keys of all changed inodes and names. */
  public List<Long> subjects() {
    return cacheKeys;
  }

  /** Whether the change removes the last name of its main inode. */
  public boolean deletesFile() {
    return change instanceof BufferedMetadataChange.Unlink && attributes().nlink() == 0;
  }
}
