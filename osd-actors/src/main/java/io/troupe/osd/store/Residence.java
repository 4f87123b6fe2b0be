package io.troupe.osd.store;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.Synced;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/**
 * The migration state of a file's data on this OSD. Attempts have increasing numbers, which
 * identify leftovers and late messages of earlier attempts.
 *
 * <pre>
 *   | kind (u8) | number (i32) | the other OSD's uuid (16, or zeros) | incarnation (i64) | boot (i64) |
 * </pre>
 */
public sealed interface Residence {
  int BYTES = 37;

  /** Stored if there is no other OSD. */
  UUID NOBODY = new UUID(0, 0);

  /** Returns the number of the latest attempt. */
  int number();

  /** This OSD owns the data. */
  record Here(int number) implements Residence {
    static final Here ALWAYS = new Here(0);
  }

  /**
   * This OSD is receiving a copy, which is invalid until it is complete.
   *
   * @param from the source; empty in records of an older release
   */
  record Comes(int number, Optional<OsdId> from) implements Residence {
    /** Whether the given OSD may be the source. */
    public boolean isOf(Optional<OsdId> sender) {
      return from.isEmpty() || sender.isEmpty() || from.equals(sender);
    }
  }

  /** This OSD owns the data, and is copying it to the target. */
  record Goes(int number, OsdId to) implements Residence {}

  /**
   * Another OSD owns the data, including all writes that were acknowledged here.
   *
   * @param last this OSD's reply to all later syncs
   * @param isNoted the MRC knows the new location, so the file no longer depends on this OSD
   */
  record Gone(int number, OsdId to, Synced last, boolean isNoted) implements Residence {
    public Gone noted() {
      return new Gone(number, to, last, true);
    }
  }

  /** Whether this OSD must continue the migration without being asked. */
  default boolean isUnderWay() {
    return switch (this) {
      case Here h -> false;
      case Comes c -> false; // the source drives the migration
      case Goes g -> true;
      case Gone g -> true;
    };
  }

  /** Whether the file depends on this OSD, even if it has no data here. */
  default boolean isNeeded() {
    return isUnderWay() && !(this instanceof Gone g && g.isNoted());
  }

  default void encode(ByteBuffer out) {
    switch (this) {
      case Here h -> put(out, 0, NOBODY, new Synced(0, 0));
      case Comes c -> put(out, 1, c.from().map(OsdId::uuid).orElse(NOBODY), new Synced(0, 0));
      case Goes g -> put(out, 2, g.to().uuid(), new Synced(0, 0));
      case Gone g -> put(out, g.isNoted() ? 4 : 3, g.to().uuid(), g.last());
    }
  }

  private void put(ByteBuffer out, int kind, UUID other, Synced last) {
    out.put((byte) kind).putInt(number());
    out.putLong(other.getMostSignificantBits()).putLong(other.getLeastSignificantBits());
    out.putLong(last.incarnation()).putLong(last.boot());
  }

  /** Decodes a state and advances the buffer past it. */
  static Residence decode(ByteBuffer in) {
    byte kind = in.get();
    int number = in.getInt();
    OsdId other = new OsdId(new UUID(in.getLong(), in.getLong()));
    Synced last = new Synced(in.getLong(), in.getLong());
    return switch (kind) {
      case 0 -> new Here(number);
      case 1 -> new Comes(number, Optional.of(other).filter(o -> !o.uuid().equals(NOBODY)));
      case 2 -> new Goes(number, other);
      case 3, 4 -> new Gone(number, other, last, kind == 4);
      default -> throw new IllegalStateException("file record has migration state " + kind);
    };
  }
}
