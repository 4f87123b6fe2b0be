package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;

/** The indices of the LSM tree that hold the namespace. */
public enum MetadataTableId {
  /** volume, inode → attributes and location. */
  INODE("mrc.inode"),
  /** volume, directory, cookie → inode, type and name. */
  DENTRY("mrc.dentry"),
  /** volume, inode, name → value. */
  XATTR("mrc.xattr"),
  /** volume, inode → 1 if unlinked, 2 if never linked: a file without a name that may be open. */
  ORPHAN("mrc.orphan"),
  /** volume, inode → {@link FileInUseFlags}, if any flag is set. */
  HANDED("mrc.handed"),
  /** volume, inode → xloc set whose objects are to be deleted. */
  GARBAGE("mrc.garbage"),
  /** volume, partition, client, slot → the outcome of the last change in that slot. */
  OUTCOME("mrc.outcome"),
  /** volume, inode, optional name → the transaction that has locked it. */
  HOLD("mrc.hold"),
  /** volume, partition, transaction → its prepare record. */
  INTENT("mrc.intent"),
  /** volume, partition, transaction → its commit decision and participants. */
  DECISION("mrc.decision"),
  /** volume, partition → policy and counters. */
  HEAD("mrc.head"),
  /**
   * volume, partition, holder → 1: it may have delegations. Also has the {@link
   * DirtyFileSizeRecords}, {@link ExclusiveDelegationRecords}, {@link FileMigrationRecords} and
   * {@link SessionOpenFileRecords}.
   */
  HOLDER("mrc.holder"),
  /** volume, partition, number → see {@link ChangeFeedLog}. */
  FEED("mrc.feed"),
  /** volume, partition, kind, … → see {@link QuotaRecordReader}. */
  QUOTA("mrc.quota"),
  /** volume, partition, number → see {@link AuditLog}. */
  AUDIT("mrc.audit"),
  /** volume, partition, kind, … → see {@link SnapshotRecords}. */
  SNAPSHOT("mrc.snapshot"),
  /** volume, partition, table, key, snapshot → see {@link RecordVersions}. */
  VERSION("mrc.version"),
  /** volume, partition, snapshot, table, key → nothing: the versions by snapshot. */
  CHANGED("mrc.changed"),
  /**
   * volume, inode → a deleted inode that a snapshot or the trash has, with the current location of
   * its data. Before format 6, the value is empty unless it is a regular file. Its extended
   * attributes stay in place, because one commit could not move them all.
   */
  RETAINED("mrc.retained"),
  /** volume, directory, optional name → see {@link NameIndex}. */
  NAME("mrc.name"),
  /** volume, partition, kind, … → see {@link TrashRecords}. */
  TRASH("mrc.trash");

  private final String index;

  MetadataTableId(String index) {
    this.index = index;
  }

  public String index() {
    return index;
  }

  /** Returns the prefix that is unique to a partition's keys, in all tables. */
  public static byte[] prefixOf(PartitionId partition) {
    return new NamespaceKeys(partition.volume()).head(partition);
  }
}
