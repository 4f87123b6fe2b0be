package io.troupe.osd.coding;

/**
 * The rules that keep coded data safe. Simulations disable each in turn, and must then find a
 * fault.
 */
public enum CodingSafetyRule {
  /** A segment is coded only when no later commit can refer to further blocks in it. */
  CODE_ONLY_SETTLED_SEGMENTS,
  /** A block is checked against the index before parity is computed from it. */
  VERIFY_SOURCE_BLOCKS,
  /** No OSD gets two shards of a stripe. */
  DISTINCT_OSDS,
  /** A record names only shards that are synced. */
  SYNC_BEFORE_COMMIT,
  /** A shard counts as synced only if its OSD has not restarted since the first write. */
  SAME_INCARNATION,
  /** A reconstruction uses only chunks that match their checksums. */
  VERIFY_SHARDS,
  /** Replaced shards are deleted only after the commit. */
  COMMIT_BEFORE_DELETE,
  /** A master deletes no unknown shard that a later master may have written. */
  KEEP_NEWER_SHARDS
}
