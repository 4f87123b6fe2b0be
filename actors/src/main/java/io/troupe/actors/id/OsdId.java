package io.troupe.actors.id;

import java.util.UUID;

/**
 * Identifies an OSD or a replica set. An OSD has the UUID of its node. A set's number is encoded in
 * a version 8 UUID, which no node has.
 *
 * <p>In a layout, the id also names a {@linkplain FileId#inPart part} of the file, so that clients
 * track two parts on one store separately. A set's id has the part's number in bits 32 to 36. A
 * node's UUID is random, so the number replaces its constant bits: version 8 + part / 4, and
 * variant part % 4.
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

  /** Whether {@link #inPart} can be undone, as for every id that Troupe generates. */
  public boolean canNameParts() {
    return inPart(1).store().equals(this);
  }

  /** Returns the id of a file's part on this store. */
  public OsdId inPart(int part) {
    if (part == 0) {
      return this;
    }
    return isSet()
        ? new OsdId(new UUID(SET, uuid.getLeastSignificantBits() | ((long) part << 32)))
        : withVersionAndVariant(8 + part / 4, part % 4);
  }

  public int part() {
    long low = uuid.getLeastSignificantBits();
    if (isSet()) {
      return (int) (low >>> 32) & FileId.MAX_PART;
    }
    return uuid.version() < 8 ? 0 : (uuid.version() - 8) * 4 + (int) (low >>> 62);
  }

  /** Returns the OSD or replica set that stores this part. */
  public OsdId store() {
    if (part() == 0) {
      return this;
    }
    return isSet() ? ofSet(set()) : withVersionAndVariant(4, 2);
  }

  private OsdId withVersionAndVariant(long version, long variant) {
    return new OsdId(
        new UUID(
            (uuid.getMostSignificantBits() & ~0xf000L) | (version << 12),
            (uuid.getLeastSignificantBits() & ~(3L << 62)) | (variant << 62)));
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
