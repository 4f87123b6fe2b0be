package io.troupe.lsm.group;

/**
 * Identifies a replication group within a store.
 *
 * @param value a non-negative number
 */
public record ReplicationGroupId(long value) {

  public ReplicationGroupId {
    if (value < 0) {
      throw new IllegalArgumentException("a replication group id must not be negative: " + value);
    }
  }

  @Override
  public String toString() {
    return "group " + value;
  }
}
