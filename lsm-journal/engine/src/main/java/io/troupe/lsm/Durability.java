package io.troupe.lsm;

/** The guarantee that holds when a commit is acknowledged. */
public enum Durability {
  /** Always synced: the batch is on stable storage, it survives loss of power. */
  SYNC,
  /**
   * Synced periodically. The batch is handed to the operating system and survives a process crash.
   * Power loss loses at most the last {@link StoreOptions#syncIntervalNanos} of commits. As in
   * every mode, a failed sync fails the store.
   */
  INTERVAL,
  /**
   * Not synced. The batch is handed to the operating system and survives a process crash. It
   * becomes durable with the next synced commit, memtable rotation or close.
   */
  OS;

  /** Returns the stronger of the two guarantees. */
  public Durability strictest(Durability other) {
    return compareTo(other) <= 0 ? this : other; // the strictest is declared first
  }
}
