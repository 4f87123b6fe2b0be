package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;

/** The indices of the LSM tree that hold the namespace. */
public enum Table {
  /** volume, inode → attributes and location. */
  INODE("mrc.inode"),
  /** volume, directory, cookie → inode, type and name. */
  DENTRY("mrc.dentry"),
  /** volume, inode, name → value. */
  XATTR("mrc.xattr"),
  /** volume, inode → 1, or 2 where it had none yet: without a name, perhaps still open. */
  ORPHAN("mrc.orphan"),
  /** volume, inode → {@link Marks}, where the file has any. */
  HANDED("mrc.handed"),
  /** volume, inode → xloc set whose objects are to be deleted. */
  GARBAGE("mrc.garbage"),
  /** volume, partition, client, place → the outcome of the client's last change there. */
  OUTCOME("mrc.outcome"),
  /** volume, inode, perhaps name → the transaction that concerns it. */
  HOLD("mrc.hold"),
  /** volume, partition, transaction → what the partition has promised to it. */
  INTENT("mrc.intent"),
  /** volume, partition, transaction → who has yet to do what the partition has decided. */
  DECISION("mrc.decision"),
  /** volume, partition → policy and counters. */
  HEAD("mrc.head"),
  /**
   * volume, partition, holder → 1: it may have delegations. Also has the {@link SizeMarks}, {@link
   * ClaimRecords} and {@link SessionFiles}.
   */
  HOLDER("mrc.holder"),
  /** volume, partition, number → see {@link Feed}. */
  FEED("mrc.feed"),
  /** volume, partition, kind, … → see {@link QuotaRecords}. */
  QUOTA("mrc.quota"),
  /** volume, partition, number → see {@link AuditLog}. */
  AUDIT("mrc.audit");

  private final String index;

  Table(String index) {
    this.index = index;
  }

  public String index() {
    return index;
  }

  /** What the keys of a partition begin with, in all tables, and those of no other. */
  public static byte[] prefixOf(PartitionId partition) {
    return new Keys(partition.volume()).head(partition);
  }
}
