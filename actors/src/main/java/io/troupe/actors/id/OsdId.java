package io.troupe.actors.id;

import java.util.UUID;

/**
 * Identifies an OSD or a replica set. An OSD has the UUID of its node. A set's number is encoded in
 * a version 8 UUID, which no node has.
 */
public record OsdId(UUID uuid) {
  private static final long SET = 0x8000L;
  private static final long SET_VARIANT = Long.MIN_VALUE;

  /** Returns the id of the replica set with the given positive number. */
  public static OsdId ofSet(int number) {
    return new OsdId(new UUID(SET, SET_VARIANT | number));
  }

  public boolean isSet() {
    return uuid.getMostSignificantBits() == SET;
  }

  /** Returns the replica set's number, or 0 for a single OSD. */
  public int set() {
    return isSet() ? (int) uuid.getLeastSignificantBits() : 0;
  }

  public static OsdId of(String text) {
    return new OsdId(UUID.fromString(text));
  }

  public static OsdId of(NodeId node) {
    return new OsdId(node.uuid());
  }

  public NodeId node() {
    return new NodeId(uuid);
  }

  @Override
  public String toString() {
    return uuid.toString();
  }
}
