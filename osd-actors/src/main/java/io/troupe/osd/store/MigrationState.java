package io.troupe.osd.store;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The migration state of a file's data on this OSD. Attempts have increasing numbers, which
 * identify leftovers and late messages of earlier attempts.
 *
 * <pre>
 *   | kind (u8) | number (i32) | the other OSD's uuid (16, or zeros) | incarnation (i64) | boot (i64) |
 * </pre>
 *
 * <p>Since data format 6, the bit {@link #WITH_SPLITS} in the kind announces further targets:
 *
 * <pre>
 *   | count (u8) | each: first object (i64) | uuid (16) |
 * </pre>
 */
public sealed interface MigrationState {
  int WITH_SPLITS = 8;

  /** Stored if there is no other OSD. */
  UUID NO_OSD = new UUID(0, 0);

  /** Returns the number of the latest attempt. */
  int number();

  /** See {@link MigrationTargets#splits}. */
  default List<PartSplit> splits() {
    return List.of();
  }

  default int encodedBytes() {
    return 37 + (splits().isEmpty() ? 0 : 1 + 24 * splits().size());
  }

  /** This OSD owns the data. */
  record Local(int number) implements MigrationState {
    static final Local NEVER_MIGRATED = new Local(0);
  }

  /**
   * This OSD is receiving a copy, which is invalid until it is complete.
   *
   * @param from the source; empty in records of an older release
   */
  record Incoming(int number, Optional<OsdId> from) implements MigrationState {
    /** Whether the given OSD may be the source. */
    public boolean isFrom(Optional<OsdId> sender) {
      return from.isEmpty() || sender.isEmpty() || from.equals(sender);
    }
  }

  /** This OSD owns the data, and is copying it to the target. */
  record Outgoing(int number, OsdId to, List<PartSplit> splits)
      implements MigrationState, MigrationTargets {}

  /**
   * Another OSD owns the data, including all writes that were acknowledged here.
   *
   * @param last this OSD's reply to all later syncs
   * @param isKnownToMrc the MRC knows the new location, so the file no longer depends on this OSD
   */
  record Migrated(
      int number, OsdId to, DataSyncReply last, boolean isKnownToMrc, List<PartSplit> splits)
      implements MigrationState, MigrationTargets {
    public Migrated knownToMrc() {
      return new Migrated(number, to, last, true, splits);
    }
  }

  /** Whether this OSD must continue the migration without being asked. */
  default boolean hasPendingWork() {
    return switch (this) {
      case Local h -> false;
      case Incoming c -> false; // the source drives the migration
      case Outgoing g -> true;
      case Migrated g -> true;
    };
  }

  /** Whether the file depends on this OSD, even if it has no data here. */
  default boolean isNeeded() {
    return hasPendingWork() && !(this instanceof Migrated g && g.isKnownToMrc());
  }

  default void encode(ByteBuffer out) {
    switch (this) {
      case Local h -> put(out, 0, NO_OSD, new DataSyncReply(0, 0, false));
      case Incoming c ->
          put(out, 1, c.from().map(OsdId::uuid).orElse(NO_OSD), new DataSyncReply(0, 0, false));
      case Outgoing g -> put(out, 2, g.to().uuid(), new DataSyncReply(0, 0, false));
      case Migrated g -> put(out, g.isKnownToMrc() ? 4 : 3, g.to().uuid(), g.last());
    }
  }

  private void put(ByteBuffer out, int kind, UUID other, DataSyncReply last) {
    out.put((byte) (splits().isEmpty() ? kind : kind | WITH_SPLITS)).putInt(number());
    out.putLong(other.getMostSignificantBits()).putLong(other.getLeastSignificantBits());
    out.putLong(last.incarnation()).putLong(last.boot());
    if (!splits().isEmpty()) {
      out.put((byte) splits().size());
    }
    for (PartSplit split : splits()) {
      UUID part = split.part().uuid();
      out.putLong(split.firstObject());
      out.putLong(part.getMostSignificantBits()).putLong(part.getLeastSignificantBits());
    }
  }

  /** Decodes a state and advances the buffer past it. */
  static MigrationState decode(ByteBuffer in) {
    byte tag = in.get();
    int kind = tag & ~WITH_SPLITS;
    int number = in.getInt();
    OsdId other = new OsdId(new UUID(in.getLong(), in.getLong()));
    DataSyncReply last = new DataSyncReply(in.getLong(), in.getLong(), false);
    List<PartSplit> splits =
        tag == kind
            ? List.of()
            : Stream.generate(
                    () ->
                        new PartSplit(
                            in.getLong(), new OsdId(new UUID(in.getLong(), in.getLong()))))
                .limit(in.get())
                .toList();
    return switch (kind) {
      case 0 -> new Local(number);
      case 1 -> new Incoming(number, Optional.of(other).filter(o -> !o.uuid().equals(NO_OSD)));
      case 2 -> new Outgoing(number, other, splits);
      case 3, 4 -> new Migrated(number, other, last, kind == 4, splits);
      default -> throw new IllegalStateException("file record has unknown migration state " + kind);
    };
  }
}
