package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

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

  /** Predicts an unlink from the attributes that the file and its directory have before it. */
  public static PredictedMetadataChange ofUnlink(
      BufferedMetadataChange.Unlink unlink, Attributes file, Attributes directory) {
    return new PredictedMetadataChange(
        unlink,
        List.of(
            AttributeUpdateRules.afterLinkChange(file, -1, unlink.at()),
            AttributeUpdateRules.afterEntryChange(directory, 0, unlink.at())),
        List.of(new DelegatedMetadataTable.Entry(unlink.parent(), unlink.name(), 0)),
        Optional.empty());
  }

  /** Like {@link #ofUnlink}, for an empty directory. */
  public static PredictedMetadataChange ofRemoveDirectory(
      BufferedMetadataChange.RemoveDirectory removal, Attributes removed, Attributes parent) {
    return new PredictedMetadataChange(
        removal,
        List.of(
            removed.withLinks(0), AttributeUpdateRules.afterEntryChange(parent, -1, removal.at())),
        List.of(new DelegatedMetadataTable.Entry(removal.parent(), removal.name(), 0)),
        Optional.empty());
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

  /** Returns an inode's attributes after the change, if the change affects it. */
  public Optional<Attributes> attributesOf(long inode) {
    return inodes.stream().filter(a -> a.inode() == inode).findFirst();
  }

  /** Visits the changed names of a directory with their inodes; 0 for a removed name. */
  public void forEachEntry(long directory, BiConsumer<Name, Long> visitor) {
    entries.stream()
        .filter(e -> e.directory() == directory)
        .forEach(e -> visitor.accept(e.name(), e.inode()));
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
