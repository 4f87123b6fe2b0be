package io.troupe.mrc.namespace;

import java.util.List;
import java.util.Optional;

/**
 * How far the deletion of a partition's records has come. Each step continues at the position of
 * the previous one, because a scan from the start would pass the tombstones of all earlier steps
 * again.
 */
public final class PurgePosition {
  /** The tables in the order of their deletion. The header and the garbage records remain. */
  private static final List<MetadataTableId> TABLES =
      List.of(
          MetadataTableId.SNAPSHOT,
          MetadataTableId.VERSION,
          MetadataTableId.CHANGED,
          MetadataTableId.TRASH,
          MetadataTableId.RETAINED,
          MetadataTableId.HOLD,
          MetadataTableId.INTENT,
          MetadataTableId.DECISION,
          MetadataTableId.DENTRY,
          MetadataTableId.NAME,
          MetadataTableId.XATTR,
          MetadataTableId.ORPHAN,
          MetadataTableId.HANDED,
          MetadataTableId.OUTCOME,
          MetadataTableId.HOLDER,
          MetadataTableId.FEED,
          MetadataTableId.QUOTA,
          MetadataTableId.AUDIT,
          MetadataTableId.INODE);

  public static final PurgePosition START = new PurgePosition(0, Optional.empty());

  private final int tableIndex;
  private final Optional<byte[]> lastKey;

  private PurgePosition(int tableIndex, Optional<byte[]> lastKey) {
    this.tableIndex = tableIndex;
    this.lastKey = lastKey;
  }

  public boolean isStart() {
    return tableIndex == 0 && lastKey.isEmpty();
  }

  /** Whether all tables have been scanned. */
  boolean isEnd() {
    return tableIndex == TABLES.size();
  }

  MetadataTableId table() {
    return TABLES.get(tableIndex);
  }

  /** Returns the last deleted key of the table; empty at the table's start. */
  Optional<byte[]> lastKey() {
    return lastKey;
  }

  PurgePosition after(byte[] key) {
    return new PurgePosition(tableIndex, Optional.of(key));
  }

  PurgePosition nextTable() {
    return new PurgePosition(tableIndex + 1, Optional.empty());
  }
}
