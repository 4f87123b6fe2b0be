package io.troupe.gateway.data;

/**
 * The state of a client's delegations, as data write-back needs it. A <i>lease generation</i> is an
 * unbroken series of delegation leases from a partition. Within it, the MRC gives no other client
 * access to a file before this client has answered a recall. Implementations call no code of this
 * package.
 */
public interface WriteBackDelegationView {
  /** The id by which the MRCs know this client. */
  long holderId();

  /** The current lease generation of the file's partition, a positive number. */
  long leaseGeneration(long inode);

  /**
   * The number that identifies the current lease and those that continue it; 0 if there is none.
   */
  long leaseNumber(long inode);

  /** The minimum remaining time of the lease; 0 if it has expired and may still be renewed. */
  long leaseRemainingNanos(long inode);

  /** See {@link io.troupe.gateway.delegation.DelegationClient#aloneSince}. */
  long soleWriterSince(long inode);

  /** Whether this client is the sole writer and no other client has the file open. */
  boolean isExclusive(long inode);

  /** See {@link io.troupe.gateway.delegation.DelegationClient#mayHaveSilentOpener}. */
  boolean mayHaveSilentOpener(long inode);

  /**
   * Whether this client has an exclusive delegation, which lets it buffer changes of the file's
   * metadata.
   */
  boolean isClaimed(long inode);

  /** Whether the metadata write-back queue has a change of the file. */
  boolean hasBufferedChanges(long inode);

  /**
   * Whether the create of the file is in the metadata write-back queue and has not been sent to the
   * MRC yet.
   */
  boolean isUnpublished(long inode);

  /** Tells the metadata write-back queue that the writes of a deleted file will never be stored. */
  default void onDataDiscarded(long inode) {}

  /** Whether this client takes delegations, or will once it is mounted. */
  boolean expectsDelegations();
}
