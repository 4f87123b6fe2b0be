package io.troupe.osd.store;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A file's record in the object index. A file that was never truncated, fenced, deleted or migrated
 * has none.
 *
 * <pre>
 * | format 1 (u8) | truncate epoch (i32) |
 * | format 2 (u8) | truncate epoch (i32) | deleted at (i64, s since 1970, or -1) |
 *   | intact from (i64, or -1) | truncates (u8) | each: first object (i64) | epoch (i32) |
 * </pre>
 *
 * <p>Format 1 is used if all other fields have their defaults. Format 3 is format 2 for a file that
 * misses truncates. Formats 6 and 7 are 2 and 3 for a file that may miss some. Formats 4, 5, 8 and
 * 9 append a {@link MigrationState}, followed by:
 *
 * <pre>
 * | former OSDs (u8) | each: uuid (16) | incarnation (i64) | boot (i64) |
 * </pre>
 *
 * <p>Formats 10 to 17 are 2 to 9 with the number of a snapshot (i32) before the count of truncates.
 * Formats 18 to 33, since data format 6, are 2 to 17 followed by:
 *
 * <pre>
 * | fences (u8) | each: layout version (i32) | first object (i64) |
 * </pre>
 *
 * @param deletedAt the time of the deletion; a deleted file accepts no writes
 * @param intactFrom from this object on the index is complete, despite any {@linkplain
 *     ObjectIndexLossHistory losses} before this record was written
 * @param missesTruncates unknown truncates happened before this epoch, so objects that were not
 *     written since may be stale
 * @param mayMissTruncates truncates after this epoch may have been lost, so requests with a newer
 *     epoch are refused
 * @param migrationState the migration state
 * @param formerOsds the OSDs that had the data before this one, most recent first
 */
record OsdFileLifecycleRecord(
    int truncateEpoch,
    PendingTruncates pendingTruncates,
    OptionalLong deletedAt,
    OptionalLong intactFrom,
    boolean missesTruncates,
    boolean mayMissTruncates,
    MigrationState migrationState,
    List<MigrationSourceOsd> formerOsds,
    List<LayoutFence> fences) {
  /** A client may still have unsynced writes from several migrations ago. */
  static final int MAX_FORMER_OSDS = 8;

  static final OsdFileLifecycleRecord NEW =
      new OsdFileLifecycleRecord(
          0,
          PendingTruncates.NONE,
          OptionalLong.empty(),
          OptionalLong.empty(),
          false,
          false,
          MigrationState.Local.NEVER_MIGRATED,
          List.of(),
          List.of());

  private static final byte FORMAT = 1;
  private static final byte LONG_FORMAT = 2;

  /** Flags that are added to the long format's number. */
  private static final int MISSES = 1;

  private static final int WITH_MIGRATION_STATE = 2;
  private static final int MAY_MISS = 4;
  private static final int WITH_SNAPSHOT = 8;
  private static final int WITH_FENCES = 16;

  private static final long NONE = -1;
  private static final int TRUNCATE_BYTES = 12;
  private static final int FORMER_BYTES = 32;
  private static final int FENCE_BYTES = 12;

  /** Adds a truncate. Its epoch is the newest, so no later truncate can be missing. */
  OsdFileLifecycleRecord truncated(int epoch, long fromObject, int lastSnapshot) {
    return new OsdFileLifecycleRecord(
        epoch,
        pendingTruncates.plus(fromObject, epoch, lastSnapshot),
        deletedAt,
        intactFrom,
        missesTruncates,
        false,
        migrationState,
        formerOsds,
        fences);
  }

  /** Marks the file as deleted, and keeps the time of an earlier deletion. */
  OsdFileLifecycleRecord deleted(long second) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates.plus(0, PendingTruncates.DELETE_EPOCH, 0),
        OptionalLong.of(deletedAt.orElse(second)),
        OptionalLong.empty(),
        false,
        false,
        new MigrationState.Local(migrationState.number()),
        List.of(),
        List.of());
  }

  /** Records that another OSD owns the data, and removes it here. */
  OsdFileLifecycleRecord migrated(MigrationState.Migrated where) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates.plus(0, PendingTruncates.DELETE_EPOCH, 0),
        OptionalLong.empty(),
        OptionalLong.empty(),
        false,
        false,
        where,
        formerOsds,
        fences);
  }

  /** Returns the record of a migration's target that has no data yet. */
  static OsdFileLifecycleRecord incoming(MigrationState.Incoming from, int epoch) {
    return new OsdFileLifecycleRecord(
        epoch,
        PendingTruncates.NONE,
        OptionalLong.empty(),
        OptionalLong.empty(),
        false,
        false,
        from,
        List.of(),
        List.of());
  }

  OsdFileLifecycleRecord withMigrationState(MigrationState where, List<MigrationSourceOsd> before) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        intactFrom,
        missesTruncates,
        mayMissTruncates,
        where,
        List.copyOf(before),
        fences);
  }

  OsdFileLifecycleRecord withFences(List<LayoutFence> all) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        intactFrom,
        missesTruncates,
        mayMissTruncates,
        migrationState,
        formerOsds,
        all);
  }

  /** Returns the record of a deleted file that has only a compacted tombstone. */
  static OsdFileLifecycleRecord fromTombstone(long second) {
    return NEW.withDeletionTime(second);
  }

  /** Records that all truncated objects are purged. */
  OsdFileLifecycleRecord purged() {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        PendingTruncates.NONE,
        deletedAt,
        intactFrom,
        missesTruncates,
        mayMissTruncates,
        migrationState,
        formerOsds,
        fences);
  }

  OsdFileLifecycleRecord withDeletionTime(long second) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        OptionalLong.of(second),
        intactFrom,
        missesTruncates,
        mayMissTruncates,
        migrationState,
        formerOsds,
        fences);
  }

  OsdFileLifecycleRecord intactFrom(long object) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        OptionalLong.of(object),
        missesTruncates,
        mayMissTruncates,
        migrationState,
        formerOsds,
        fences);
  }

  OsdFileLifecycleRecord withoutIntactFrom() {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        OptionalLong.empty(),
        missesTruncates,
        mayMissTruncates,
        migrationState,
        formerOsds,
        fences);
  }

  OsdFileLifecycleRecord missingTruncates() {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        intactFrom,
        true,
        mayMissTruncates,
        migrationState,
        formerOsds,
        fences);
  }

  /** Records whether the index may have lost truncates. */
  OsdFileLifecycleRecord mayMissTruncates(boolean may) {
    return new OsdFileLifecycleRecord(
        truncateEpoch,
        pendingTruncates,
        deletedAt,
        intactFrom,
        missesTruncates,
        may,
        migrationState,
        formerOsds,
        fences);
  }

  /**
   * Whether objects store their creation epoch. A finished truncate may reappear with an older
   * record.
   */
  boolean storesCreationEpochs() {
    return truncateEpoch > 0;
  }

  boolean isDeleted() {
    return deletedAt.isPresent();
  }

  /**
   * Returns the newest snapshot that may need the blocks which the next commit replaces. A
   * migration's target gets its versions from the source.
   */
  int lastSnapshot() {
    if (isDeleted()
        || migrationState instanceof MigrationState.Incoming
        || migrationState instanceof MigrationState.Migrated) {
      return 0;
    }
    return pendingTruncates.isEmpty() ? Integer.MAX_VALUE : pendingTruncates.snapshot();
  }

  /** Whether a purge or a migration is pending, so that the record must outlive the objects. */
  boolean hasPendingWork() {
    return !pendingTruncates.isEmpty() || migrationState.hasPendingWork();
  }

  byte[] encode() {
    boolean hasMigrationState = !migrationState.equals(MigrationState.Local.NEVER_MIGRATED);
    if (pendingTruncates.isEmpty()
        && deletedAt.isEmpty()
        && intactFrom.isEmpty()
        && !missesTruncates
        && !mayMissTruncates
        && !hasMigrationState
        && fences.isEmpty()) {
      return ByteBuffer.allocate(5).put(FORMAT).putInt(truncateEpoch).array();
    }
    int snapshot = pendingTruncates.snapshot();
    ByteBuffer out =
        ByteBuffer.allocate(
                22
                    + (snapshot == 0 ? 0 : Integer.BYTES)
                    + (fences.isEmpty() ? 0 : 1 + fences.size() * FENCE_BYTES)
                    + pendingTruncates.pending().size() * TRUNCATE_BYTES
                    + (hasMigrationState
                        ? migrationState.encodedBytes() + 1 + formerOsds.size() * FORMER_BYTES
                        : 0))
            .put(
                (byte)
                    (LONG_FORMAT
                        + (missesTruncates ? MISSES : 0)
                        + (hasMigrationState ? WITH_MIGRATION_STATE : 0)
                        + (mayMissTruncates ? MAY_MISS : 0)
                        + (snapshot == 0 ? 0 : WITH_SNAPSHOT)
                        + (fences.isEmpty() ? 0 : WITH_FENCES)))
            .putInt(truncateEpoch)
            .putLong(deletedAt.orElse(NONE))
            .putLong(intactFrom.orElse(NONE));
    if (snapshot != 0) {
      out.putInt(snapshot);
    }
    out.put((byte) pendingTruncates.pending().size());
    pendingTruncates.pending().forEach(c -> out.putLong(c.from()).putInt(c.epoch()));
    if (hasMigrationState) {
      migrationState.encode(out);
      out.put((byte) formerOsds.size());
      formerOsds.forEach(f -> encode(f, out));
    }
    if (!fences.isEmpty()) {
      out.put((byte) fences.size());
      fences.forEach(f -> out.putInt(f.layoutVersion()).putLong(f.fromObject()));
    }
    return out.array();
  }

  static OsdFileLifecycleRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    int epoch = in.getInt();
    if (format == FORMAT) {
      return new OsdFileLifecycleRecord(
          epoch,
          PendingTruncates.NONE,
          OptionalLong.empty(),
          OptionalLong.empty(),
          false,
          false,
          MigrationState.Local.NEVER_MIGRATED,
          List.of(),
          List.of());
    }
    if (format < LONG_FORMAT
        || format
            > LONG_FORMAT
                + MISSES
                + WITH_MIGRATION_STATE
                + MAY_MISS
                + WITH_SNAPSHOT
                + WITH_FENCES) {
      throw new IllegalStateException("file record has unsupported format " + format);
    }
    OptionalLong deletedAt = known(in.getLong());
    OptionalLong intactFrom = known(in.getLong());
    int more = format - LONG_FORMAT;
    int snapshot = (more & WITH_SNAPSHOT) == 0 ? 0 : in.getInt();
    List<PendingTruncates.Truncate> pendingTruncates = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      pendingTruncates.add(new PendingTruncates.Truncate(in.getLong(), in.getInt()));
    }

    boolean hasMigrationState = (more & WITH_MIGRATION_STATE) != 0;
    return new OsdFileLifecycleRecord(
        epoch,
        new PendingTruncates(pendingTruncates, snapshot),
        deletedAt,
        intactFrom,
        (more & MISSES) != 0,
        (more & MAY_MISS) != 0,
        hasMigrationState ? MigrationState.decode(in) : MigrationState.Local.NEVER_MIGRATED,
        hasMigrationState ? formerOsds(in) : List.of(),
        (more & WITH_FENCES) == 0
            ? List.of()
            : Stream.generate(() -> new LayoutFence(in.getInt(), in.getLong()))
                .limit(in.get())
                .toList());
  }

  private static void encode(MigrationSourceOsd f, ByteBuffer out) {
    UUID uuid = f.osd().uuid();
    out.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
    out.putLong(f.last().incarnation()).putLong(f.last().boot());
  }

  private static List<MigrationSourceOsd> formerOsds(ByteBuffer in) {
    List<MigrationSourceOsd> found = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      OsdId osd = new OsdId(new UUID(in.getLong(), in.getLong()));
      found.add(new MigrationSourceOsd(osd, new DataSyncReply(in.getLong(), in.getLong(), false)));
    }
    return List.copyOf(found);
  }

  private static OptionalLong known(long number) {
    return number == NONE ? OptionalLong.empty() : OptionalLong.of(number);
  }
}
