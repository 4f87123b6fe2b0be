package io.troupe.lsm.replicated;

/** Identifies a member of a group. Ids are never reused. */
public record GroupMemberId(String value) implements Comparable<GroupMemberId> {

  public GroupMemberId {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("a member of a replication group needs a name");
    }
  }

  @Override
  public int compareTo(GroupMemberId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
