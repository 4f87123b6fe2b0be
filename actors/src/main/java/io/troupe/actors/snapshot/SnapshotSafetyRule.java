package io.troupe.actors.snapshot;

/**
 * The rules that make snapshots correct. Only tests disable a rule, to check that they detect the
 * fault.
 */
public enum SnapshotSafetyRule {
  /** Clients queue new changes while a snapshot is taken. */
  HOLD_CLIENTS,
  /** Clients flush again after they have stopped accepting changes. */
  FLUSH_IN_HOLD,
  /** A snapshot exists only if all participants were still holding when it was installed. */
  CONFIRM_HOLDS,
  /** No change goes to an object store that does not know the newest snapshot. */
  WAIT_FOR_UNINFORMED_STORES,
  /** A partition commits no client's change and no transaction while a snapshot is taken. */
  FREEZE_PARTITIONS,
  /** Pending truncates and unreported sizes are settled before a snapshot is taken. */
  SETTLE_FILES,
  /** The objects of a deleted file stay on the OSDs while a snapshot has the file. */
  RETAIN_DELETED_FILES,
  /** A replaced block that a snapshot needs is not freed. */
  PRESERVE_BLOCKS,
  /** A truncate that precedes a snapshot is purged before the file is used again. */
  PURGE_BEFORE_LATER_SNAPSHOTS,
  /** Removing a snapshot keeps the versions that an older snapshot still needs. */
  KEEP_SHARED_VERSIONS
}
