package io.troupe.lsm.group;

/**
 * Identifies a replication group within a store.
 *
 * @param value a non-negative number
 */
public record ReplicationGroupId(long value) {

  public ReplicationGroupId {
    if (value < 0) {
      throw new IllegalArgumentException("group " + value + ", must not be negative");
    }
  }

  @Override
  public String toString() {
    return "group " + value;
  }
}
