package io.troupe.actors.cache;

/** The checks that keep a read from a cache correct. Only simulators disable one. */
public enum CacheSafetyRule {
  /** A cache serves an object only in the version that the client names. */
  SERVE_NAMED_VERSION,
  /**
   * A cache fetches with a request that the master refuses if the object has another version by
   * now.
   */
  FETCH_NAMED_VERSION,
  /** A cache verifies the checksums of what it reads from its disk. */
  VERIFY_CACHED_BLOCKS,
  /** A mount uses versions only under the delegation that it held when it requested them. */
  RELIST_AFTER_RECALL,
  /**
   * A client without delegations uses only versions that it requested after the file's last open.
   */
  RELIST_AFTER_OPEN,
  /** A client reads a file that it has written from the master. */
  READ_OWN_WRITES_FROM_MASTER,
  /** A reply confirms earlier lists only if it has the same change counter. */
  COMPARE_CHANGE_COUNTERS,
  /** Versions expire unless the master confirms them. */
  EXPIRE_VERSIONS,
  /**
   * A replay recalls no delegation, so a flush after a replay waits until older versions have
   * expired.
   */
  AWAIT_EXPIRY_AFTER_REPLAY
}
