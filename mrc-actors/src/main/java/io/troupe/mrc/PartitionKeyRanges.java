package io.troupe.mrc;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.pekko.PersistenceRanges;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.PersistenceIds;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The key ranges that a partition owns in a store: its part of the namespace, and the persistent
 * state of its Volume and File entities.
 */
public final class PartitionKeyRanges {
  /** Snapshots identify ranges by position, so newer tables must follow all the original ranges. */
  private static final Set<MetadataTableId> ORIGINAL_TABLES =
      EnumSet.range(MetadataTableId.INODE, MetadataTableId.HEAD);

  private PartitionKeyRanges() {}

  /** Needs {@code lsm-journal.query-index = off}: its indices belong to the whole store. */
  public static GroupRanges of(PartitionId partition) {
    List<GroupRanges.Owned> owned = new ArrayList<>();
    KeyRange records = KeyRange.prefix(MetadataTableId.prefixOf(partition));
    for (MetadataTableId table : ORIGINAL_TABLES) {
      owned.add(new GroupRanges.Owned(table.index(), records));
    }
    owned.addAll(PersistenceRanges.ofId(PersistenceIds.ofVolume(partition)));
    // The second bar terminates the partition number, so that the prefix of 1 does not match 10.
    owned.addAll(PersistenceRanges.ofPrefix(PersistenceIds.prefixOfFiles(partition)));
    for (MetadataTableId table : EnumSet.complementOf(EnumSet.copyOf(ORIGINAL_TABLES))) {
      owned.add(new GroupRanges.Owned(table.index(), records));
    }
    return new GroupRanges(owned);
  }
}
