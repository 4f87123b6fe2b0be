package io.troupe.osd.store;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.Synced;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A file's record in the object index. A file that was never truncated, deleted or migrated has
 * none.
 *
 * <pre>
 * | format 1 (u8) | truncate epoch (i32) |
 * | format 2 (u8) | truncate epoch (i32) | deleted at (i64, s since 1970, or -1) |
 *   | intact from (i64, or -1) | truncates (u8) | each: first object (i64) | epoch (i32) |
 * </pre>
 *
 * <p>Format 1 is used if all other fields have their defaults. Format 3 is format 2 for a file that
 * misses truncates. Formats 6 and 7 are 2 and 3 for a file that may miss some. Formats 4, 5, 8 and
 * 9 append a {@link Residence}, followed by:
 *
 * <pre>
 * | former OSDs (u8) | each: uuid (16) | incarnation (i64) | boot (i64) |
 * </pre>
 *
 * @param deletedAt the time of the deletion; a deleted file accepts no writes
 * @param wholeFrom from this object on the index is complete, despite any {@linkplain Losses
 *     losses} before this record was written
 * @param missesTruncates unknown truncates happened before this epoch, so objects that were not
 *     written since may be stale
 * @param mayMissTruncates truncates after this epoch may have been lost, so requests with a newer
 *     epoch are refused
 * @param residence the migration state
 * @param former the OSDs that had the data before this one, most recent first
 */
record FileRecord(
    int truncateEpoch,
    Cuts cuts,
    OptionalLong deletedAt,
    OptionalLong wholeFrom,
    boolean missesTruncates,
    boolean mayMissTruncates,
    Residence residence,
    List<FormerOsd> former) {
  /** A client may still have unsynced writes from several migrations ago. */
  static final int MAX_FORMER = 8;

  static final FileRecord NEW =
      new FileRecord(
          0,
          Cuts.NONE,
          OptionalLong.empty(),
          OptionalLong.empty(),
          false,
          false,
          Residence.Here.ALWAYS,
          List.of());

  private static final byte FORMAT = 1;
  private static final byte LONG_FORMAT = 2;

  /** Flags that are added to the long format's number. */
  private static final int MISSES = 1;

  private static final int WITH_RESIDENCE = 2;
  private static final int MAY_MISS = 4;

  private static final long NONE = -1;
  private static final int CUT_BYTES = 12;
  private static final int FORMER_BYTES = 32;

  /** Adds a truncate. Its epoch is the newest, so no later truncate can be missing. */
  FileRecord truncated(int epoch, long fromObject) {
    return new FileRecord(
        epoch,
        cuts.and(fromObject, epoch),
        deletedAt,
        wholeFrom,
        missesTruncates,
        false,
        residence,
        former);
  }

  /** Marks the file as deleted, and keeps the time of an earlier deletion. */
  FileRecord deleted(long second) {
    return new FileRecord(
        truncateEpoch,
        cuts.and(0, Cuts.DELETE),
        OptionalLong.of(deletedAt.orElse(second)),
        OptionalLong.empty(),
        false,
        false,
        new Residence.Here(residence.number()),
        List.of());
  }

  /** Records that another OSD owns the data, and removes it here. */
  FileRecord gone(Residence.Gone where) {
    return new FileRecord(
        truncateEpoch,
        cuts.and(0, Cuts.DELETE),
        OptionalLong.empty(),
        OptionalLong.empty(),
        false,
        false,
        where,
        former);
  }

  /** Returns the record of a migration's target that has no data yet. */
  static FileRecord coming(Residence.Comes from, int epoch) {
    return new FileRecord(
        epoch,
        Cuts.NONE,
        OptionalLong.empty(),
        OptionalLong.empty(),
        false,
        false,
        from,
        List.of());
  }

  FileRecord residing(Residence where) {
    return residing(where, former);
  }

  FileRecord residing(Residence where, List<FormerOsd> before) {
    return new FileRecord(
        truncateEpoch,
        cuts,
        deletedAt,
        wholeFrom,
        missesTruncates,
        mayMissTruncates,
        where,
        List.copyOf(before));
  }

  /** Returns the record of a deleted file that has only a compacted tombstone. */
  static FileRecord deletedLongAgo(long second) {
    return NEW.deletionSeen(second);
  }

  /** Records that all truncated objects are purged. */
  FileRecord cleared() {
    return new FileRecord(
        truncateEpoch,
        Cuts.NONE,
        deletedAt,
        wholeFrom,
        missesTruncates,
        mayMissTruncates,
        residence,
        former);
  }

  FileRecord deletionSeen(long second) {
    return new FileRecord(
        truncateEpoch,
        cuts,
        OptionalLong.of(second),
        wholeFrom,
        missesTruncates,
        mayMissTruncates,
        residence,
        former);
  }

  FileRecord wholeFrom(long object) {
    return new FileRecord(
        truncateEpoch,
        cuts,
        deletedAt,
        OptionalLong.of(object),
        missesTruncates,
        mayMissTruncates,
        residence,
        former);
  }

  FileRecord withoutWholeFrom() {
    return new FileRecord(
        truncateEpoch,
        cuts,
        deletedAt,
        OptionalLong.empty(),
        missesTruncates,
        mayMissTruncates,
        residence,
        former);
  }

  FileRecord missingTruncates() {
    return new FileRecord(
        truncateEpoch, cuts, deletedAt, wholeFrom, true, mayMissTruncates, residence, former);
  }

  /** Records whether the index may have lost truncates. */
  FileRecord mayMissTruncates(boolean may) {
    return new FileRecord(
        truncateEpoch, cuts, deletedAt, wholeFrom, missesTruncates, may, residence, former);
  }

  /**
   * Whether objects store their creation epoch. A finished truncate may reappear with an older
   * record.
   */
  boolean countsEpochs() {
    return truncateEpoch > 0;
  }

  boolean isDeleted() {
    return deletedAt.isPresent();
  }

  /** Whether a purge or a migration is pending, so that the record must outlive the objects. */
  boolean isToBeKept() {
    return !cuts.areNone() || residence.isUnderWay();
  }

  byte[] encode() {
    boolean resides = !residence.equals(Residence.Here.ALWAYS);
    if (cuts.areNone()
        && deletedAt.isEmpty()
        && wholeFrom.isEmpty()
        && !missesTruncates
        && !mayMissTruncates
        && !resides) {
      return ByteBuffer.allocate(5).put(FORMAT).putInt(truncateEpoch).array();
    }
    ByteBuffer out =
        ByteBuffer.allocate(
                22
                    + cuts.pending().size() * CUT_BYTES
                    + (resides ? Residence.BYTES + 1 + former.size() * FORMER_BYTES : 0))
            .put(
                (byte)
                    (LONG_FORMAT
                        + (missesTruncates ? MISSES : 0)
                        + (resides ? WITH_RESIDENCE : 0)
                        + (mayMissTruncates ? MAY_MISS : 0)))
            .putInt(truncateEpoch)
            .putLong(deletedAt.orElse(NONE))
            .putLong(wholeFrom.orElse(NONE))
            .put((byte) cuts.pending().size());
    cuts.pending().forEach(c -> out.putLong(c.from()).putInt(c.epoch()));
    if (resides) {
      residence.encode(out);
      out.put((byte) former.size());
      former.forEach(f -> encode(f, out));
    }
    return out.array();
  }

  static FileRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    int epoch = in.getInt();
    if (format == FORMAT) {
      return new FileRecord(
          epoch,
          Cuts.NONE,
          OptionalLong.empty(),
          OptionalLong.empty(),
          false,
          false,
          Residence.Here.ALWAYS,
          List.of());
    }
    if (format < LONG_FORMAT || format > LONG_FORMAT + MISSES + WITH_RESIDENCE + MAY_MISS) {
      throw new IllegalStateException("file record has format " + format);
    }
    OptionalLong deletedAt = known(in.getLong());
    OptionalLong wholeFrom = known(in.getLong());
    List<Cuts.Cut> cuts = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      cuts.add(new Cuts.Cut(in.getLong(), in.getInt()));
    }
    int more = format - LONG_FORMAT;
    boolean resides = (more & WITH_RESIDENCE) != 0;
    return new FileRecord(
        epoch,
        new Cuts(cuts),
        deletedAt,
        wholeFrom,
        (more & MISSES) != 0,
        (more & MAY_MISS) != 0,
        resides ? Residence.decode(in) : Residence.Here.ALWAYS,
        resides ? former(in) : List.of());
  }

  private static void encode(FormerOsd f, ByteBuffer out) {
    UUID uuid = f.osd().uuid();
    out.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
    out.putLong(f.last().incarnation()).putLong(f.last().boot());
  }

  private static List<FormerOsd> former(ByteBuffer in) {
    List<FormerOsd> found = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      OsdId osd = new OsdId(new UUID(in.getLong(), in.getLong()));
      found.add(new FormerOsd(osd, new Synced(in.getLong(), in.getLong())));
    }
    return List.copyOf(found);
  }

  private static OptionalLong known(long number) {
    return number == NONE ? OptionalLong.empty() : OptionalLong.of(number);
  }
}
