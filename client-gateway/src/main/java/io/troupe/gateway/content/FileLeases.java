package io.troupe.gateway.content;

/**
 * What write-back needs to know of a client's delegations. A <i>tenure</i> is an unbroken series of
 * terms with a partition: within it, the MRC lets no other client at a file before this one has
 * answered a recall. Thread-safe; implementations call no code of this package.
 */
public interface FileLeases {
  /** The id by which the MRCs know this client. */
  long holderId();

  /** The current tenure with the file's partition, a positive number. */
  long tenure(long inode);

  /** The MRC's number of the current term; 0 if there is none. */
  long termNumber(long inode);

  /** How long the current term lasts at least; 0 if it has run out and may still be renewed. */
  long termLeftNanos(long inode);

  /** See {@link io.troupe.gateway.delegation.Holder#aloneSince}. */
  long aloneSince(long inode);

  /** Whether this client is the sole writer and no other client has the file open. */
  boolean isExclusive(long inode);

  /** Whether changes of the file's metadata are buffered in the backlog. */
  boolean isClaimed(long inode);

  /** Whether the backlog has a change of the file. */
  boolean hasBufferedChanges(long inode);

  /** Whether the create of the file is in the backlog and not on its way to the MRC yet. */
  boolean isUnpublished(long inode);

  /** Whether this client takes delegations, or will once it is mounted. */
  boolean areExpected();
}
